/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClientOptions;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.Credentials;
import io.headrace.client.Event;
import io.headrace.client.FailurePolicy;
import io.headrace.client.GroupReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ProcessingException;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.RejectedException;
import io.headrace.client.RetryPolicy;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.security.AccountEditor;
import io.headrace.security.Level;
import io.headrace.server.Server;
import io.headrace.server.node.StandaloneServer;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a consumer with the documented minimum permissions. */
@Tag("long")
final class SecuredConsumerTest {
    private static final StreamName INPUT = StreamName.of("s/input");
    private static final StreamName OUTPUT = StreamName.of("s/output");
    private static final StreamName READ_ONLY = StreamName.of("s/read-only");
    private static final StreamName FOREIGN = StreamName.of("other/dead");

    @TempDir
    Path directory;

    @Test
    void losesNothingIfDeadLetterStreamIsForbidden() throws Exception {
        Server<ServerAddresses> server = StandaloneServer.start(Settings.resolve(
                Map.of(
                        "data",
                        directory.toString(),
                        "controller-port",
                        "0",
                        "store-port",
                        "0",
                        "http-port",
                        "0",
                        "security",
                        "on"),
                Map.of(),
                null));
        AccountEditor accounts = new AccountEditor(directory.resolve("security/accounts"), 1);
        accounts.add("app", "app");
        accounts.grant("app", "prn::/scope:s", Level.READ);
        accounts.grant("app", "prn::/scope:s/reader-group:g", Level.READ);
        accounts.grant("app", "prn::/scope:s/stream:input", Level.READ);
        accounts.grant("app", "prn::/scope:s/stream:read-only", Level.READ);
        accounts.grant("app", "prn::/scope:s/stream:output", Level.READ_UPDATE);
        accounts.add("owner", "owner");
        accounts.grant("owner", "prn::*", Level.READ_UPDATE);
        ClientOptions options = ClientOptions.of(URI.create(server.addresses().controller()))
                .withTrust(Path.of(server.addresses().securityFields().getString("trust")));
        try (HeadraceClient owner =
                        HeadraceClient.connect(options.withCredentials(Credentials.password("owner", "owner")));
                HeadraceClient app =
                        HeadraceClient.connect(options.withCredentials(Credentials.password("app", "app")))) {
            createStreams(owner);
            GroupReader<String> reader = app.readerGroups("s").group("g").reader("r", Serializers.utf8());

            assertThatThrownBy(() -> rejectAll(reader, FOREIGN))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("dead-letter stream " + FOREIGN);
            assertThatThrownBy(() -> rejectAll(reader, READ_ONLY))
                    .isInstanceOf(ProcessingException.class)
                    .hasMessageContaining("dead-letter stream " + READ_ONLY)
                    .hasCauseInstanceOf(RejectedException.class);

            reader.transform(OUTPUT, Serializers.utf8(), event -> Flowable.just(StreamRecord.from(event)))
                    .completion()
                    .blockingAwait();
            assertThat(owner.reader(OUTPUT, Serializers.utf8())
                            .events()
                            .map(Event::value)
                            .blockingFirst())
                    .isEqualTo("order");
            StreamCut end = owner.administration().tail(INPUT).blockingGet();
            app.readerGroups("s").group("g").release(List.of(end)).blockingAwait();
        } finally {
            server.stop();
        }
    }

    private static void createStreams(HeadraceClient owner) {
        for (StreamName stream : List.of(INPUT, OUTPUT, READ_ONLY, FOREIGN)) {
            owner.administration()
                    .createScope(stream.scope())
                    // The server reloads accounts only periodically.
                    .retryWhen(errors -> errors.delay(100, TimeUnit.MILLISECONDS))
                    .flatMap(created -> owner.administration()
                            .createStream(stream, StreamConfiguration.fixed(1).withFormat(StreamFormat.RECORDS)))
                    .ignoreElement()
                    .blockingAwait();
        }
        owner.writer(INPUT, Serializers.utf8())
                .write("order")
                .ignoreElement()
                .andThen(owner.administration().sealStream(INPUT))
                .andThen(owner.readerGroups("s").create("g", ReaderGroupConfiguration.of(INPUT)))
                .ignoreElement()
                .blockingAwait();
    }

    private static void rejectAll(GroupReader<String> reader, StreamName deadLetters) {
        reader.with(ConsumerOptions.defaults()
                        .withRetry(RetryPolicy.attempts(1))
                        .withFailurePolicy(FailurePolicy.deadLetter(deadLetters)))
                .handle(event -> Completable.error(new IllegalStateException("cannot handle")))
                .completion()
                .blockingAwait();
    }
}
