/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.ClosedException;
import io.headrace.client.Event;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.UnavailableException;
import io.headrace.client.WriterOptions;
import io.headrace.server.TestServer;
import io.headrace.testkit.net.FaultProxy;
import io.headrace.testkit.net.FaultProxy.Direction;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.observers.TestObserver;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.reactivestreams.Subscriber;

/** Tests event writers through outages that exceed their deadline. */
@Tag("long")
final class WriterOutageTest {
    private static final String KEY = "key";
    private static final WriterOptions OPTIONS = WriterOptions.defaults().withDeadline(Duration.ofSeconds(2));

    @TempDir
    static Path data;

    private static TestServer server;
    private static FaultProxy proxy;
    private static HeadraceClient client;

    private final StreamName stream = new StreamName("scope", "stream-" + UUID.randomUUID());

    @BeforeAll
    static void start() {
        server = TestServer.advertising(data, DisconnectingProxy.HOST);
        proxy = FaultProxy.at(DisconnectingProxy.HOST, server.storePort());
        client = HeadraceClient.connect(
                URI.create("tcp://127.0.0.1:" + server.controller().getPort()));
        client.administration().createScope("scope").ignoreElement().blockingAwait();
    }

    @AfterAll
    static void stop() {
        client.close();
        proxy.close();
        server.close();
    }

    @BeforeEach
    void createStream() {
        client.administration()
                .createStream(stream, StreamConfiguration.fixed(1))
                .ignoreElement()
                .blockingAwait();
        // Keeps class loading and connection setup out of the short deadline.
        write(client.writer(stream, Serializers.utf8()), "first").blockingAwait();
    }

    @Test
    void writesAgainAfterOutageAndReportsFailureOnClose() {
        EventWriter<String> writer = client.writer(stream, Serializers.utf8(), OPTIONS);
        write(writer, "before").blockingAwait();
        disconnect();
        List<TestObserver<Void>> pending =
                List.of(write(writer, "lost 1").test(), write(writer, "lost 2").test());
        pending.forEach(write -> await(write).assertError(UnavailableException.class));
        client.administration()
                .scale(stream, Set.of(0L), List.of(new KeyRange(0, 0.5), new KeyRange(0.5, 1)))
                .blockingAwait();
        proxy.rejectConnections(false);

        write(writer, "after").blockingAwait();
        TestObserver<Void> last = write(writer, "last").test();
        await(writer.close().test()).assertError(UnavailableException.class);
        last.assertComplete();
        assertThat(stored()).containsExactly("first", "before", "after", "last");
    }

    @Test
    void retriesAcrossOutage() {
        EventWriter<String> writer = client.writer(stream, Serializers.utf8(), OPTIONS);
        disconnect();
        write(writer, "retried")
                .doOnError(cause -> proxy.rejectConnections(false))
                .retry(UnavailableException.class::isInstance)
                .blockingAwait();
        assertThat(stored()).containsExactly("first", "retried");
    }

    @Test
    void writesAfterControllerWasUnreachableAtFirstWrite() {
        try (FaultProxy controller = FaultProxy.to(server.controller().getPort());
                HeadraceClient other =
                        HeadraceClient.connect(ClientOptions.of(URI.create("tcp://" + controller.address()))
                                .withDeadline(OPTIONS.deadline()))) {
            controller.rejectConnections(true);
            EventWriter<String> writer = other.writer(stream, Serializers.utf8());
            await(write(writer, "lost").test()).assertError(UnavailableException.class);
            controller.rejectConnections(false);
            write(writer, "after").blockingAwait();
        }
        assertThat(stored()).containsExactly("first", "after");
    }

    @Test
    void storesDelayedEventBeforeLaterOnes() {
        EventWriter<String> writer = client.writer(stream, Serializers.utf8(), OPTIONS);
        write(writer, "before").blockingAwait();
        proxy.hold(Direction.TO_SERVER);
        await(write(writer, "delayed").test()).assertError(UnavailableException.class);
        TestObserver<Void> after = write(writer, "after").test();
        proxy.release(Direction.TO_SERVER);

        await(after).assertComplete();
        assertThat(stored()).containsExactly("first", "before", "delayed", "after");
    }

    @Test
    void dropsEventsThatPublisherEmitsAfterFailure() {
        EventWriter<String> writer = client.writer(stream, Serializers.utf8(), OPTIONS);
        CompletableFuture<Subscriber<? super String>> subscribed = new CompletableFuture<>();
        // Keeps emitting after the cancellation, as a publisher on another thread may.
        Flowable<String> slowToCancel = Flowable.fromPublisher(subscriber -> {
            subscriber.onSubscribe(new TestSubscriber<>());
            subscribed.complete(subscriber);
        });
        disconnect();
        TestObserver<Void> written = writer.writeAll(slowToCancel, event -> KEY).test();
        subscribed.join().onNext("lost");
        await(written).assertError(UnavailableException.class);
        proxy.rejectConnections(false);
        subscribed.join().onNext("after gap");

        write(writer, "independent").blockingAwait();
        assertThat(stored()).containsExactly("first", "independent");
    }

    @Test
    void rejectsFurtherEventsIfStoppingOnFailure() {
        EventWriter<String> writer = client.writer(stream, Serializers.utf8(), OPTIONS.withStopOnFailure(true));
        disconnect();
        await(write(writer, "lost").test()).assertError(UnavailableException.class);
        proxy.rejectConnections(false);
        await(write(writer, "after").test()).assertError(ClosedException.class);
    }

    private static void disconnect() {
        proxy.rejectConnections(true);
        proxy.resetConnections();
    }

    private static Completable write(EventWriter<String> writer, String event) {
        return writer.write(KEY, event).ignoreElement();
    }

    private static TestObserver<Void> await(TestObserver<Void> observer) {
        return observer.awaitDone(HANG_SECONDS, SECONDS);
    }

    private List<String> stored() {
        return client.reader(stream, Serializers.utf8())
                .until(client.administration().tail(stream).blockingGet())
                .events()
                .map(Event::value)
                .toList()
                .blockingGet();
    }
}
