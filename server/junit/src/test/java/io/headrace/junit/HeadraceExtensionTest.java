/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.headrace.client.ClosedException;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs sample test classes in a nested launcher, to observe what happens after they have finished. */
final class HeadraceExtensionTest {
    private static final String SAMPLE = "runs only in a nested launcher";

    @Test
    void sharesServerWithinClassAndClosesEverything() {
        TestExecutionSummary summary = run(Sample.class);
        assertThat(summary.getFailures())
                .extracting(TestExecutionSummary.Failure::getException)
                .isEmpty();
        assertThat(summary.getTestsSucceededCount()).isEqualTo(2);

        assertThat(Sample.CONTROLLERS).hasSize(2).containsOnly(Sample.CONTROLLERS.get(0));
        assertThat(Set.copyOf(Sample.CLIENTS)).hasSize(3);
        Sample.CLIENTS.forEach(client -> client.administration().scopes().test().assertError(ClosedException.class));
        URI controller = Sample.CONTROLLERS.get(0);
        assertThatThrownBy(() -> new Socket(controller.getHost(), controller.getPort()).close())
                .isInstanceOf(ConnectException.class);
    }

    @Test
    void reportsInvalidSettingAndParameterType() {
        assertThat(run(Misconfigured.class).getFailures())
                .extracting(failure -> failure.getException().getMessage())
                .hasSize(2)
                .anySatisfy(message -> assertThat(message).contains("no-such-setting"))
                .anySatisfy(message -> assertThat(message).contains("must have the type java.net.URI"));
    }

    private static TestExecutionSummary run(Class<?> sample) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(selectClass(sample))
                                .configurationParameter(
                                        "junit.jupiter.conditions.deactivate", "org.junit.*DisabledCondition")
                                .build(),
                        listener);
        return listener.getSummary();
    }

    @Disabled(SAMPLE)
    @ExtendWith(HeadraceExtension.class)
    static final class Sample {
        static final List<URI> CONTROLLERS = new CopyOnWriteArrayList<>();
        static final List<HeadraceClient> CLIENTS = new CopyOnWriteArrayList<>();
        private static final StreamName STREAM = StreamName.of("shop/orders");

        @BeforeAll
        static void createStream(HeadraceClient client) {
            CLIENTS.add(client);
            client.administration()
                    .createScope(STREAM.scope())
                    .flatMap(created -> client.administration().createStream(STREAM, StreamConfiguration.fixed(1)))
                    .ignoreElement()
                    .blockingAwait();
        }

        @BeforeEach
        void recordParameters(HeadraceClient client, @ControllerUri URI controller) {
            CLIENTS.add(client);
            CONTROLLERS.add(controller);
        }

        @Test
        void writesAndReads(HeadraceClient client) {
            assertThat(CLIENTS).endsWith(client);
            client.writer(STREAM, Serializers.utf8())
                    .write("one")
                    .ignoreElement()
                    .blockingAwait();
            assertThat(client.reader(STREAM, Serializers.utf8())
                            .events()
                            .blockingFirst()
                            .value())
                    .isEqualTo("one");
        }

        @Nested
        final class OverHttp {
            @Test
            void findsStream(EmbeddedServer server) throws Exception {
                HttpRequest request = HttpRequest.newBuilder(server.http().resolve("/v1/scopes/shop/streams/orders"))
                        .build();
                assertThat(HttpClient.newHttpClient()
                                .send(request, HttpResponse.BodyHandlers.discarding())
                                .statusCode())
                        .isEqualTo(200);
            }
        }
    }

    @Disabled(SAMPLE)
    static final class Misconfigured {
        @RegisterExtension
        static final HeadraceExtension HEADRACE = HeadraceExtension.withSettings(Map.of("no-such-setting", "1"));

        @Test
        void needsServer(EmbeddedServer server) {}

        @Test
        void needsAddressAsString(@ControllerUri String controller) {}
    }
}
