/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.ClosedException;
import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.EventWriter;
import io.headrace.client.GroupReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializer;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriterOptions;
import io.headrace.server.SubscriberAwaiter;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.schedulers.Schedulers;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import io.vertx.core.Context;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.junit5.VertxExtension;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a client that runs on the application's Vert.x instance. */
@ExtendWith(VertxExtension.class)
final class VertxClientTest extends ClientTest {
    /** Where the application subscribes, relative to the verticle that created the client. */
    enum Caller {
        SAME_VERTICLE,
        DUPLICATED_CONTEXT,
        OTHER_VERTICLE,
        WORKER_VERTICLE
    }

    private Vertx vertx;
    private Context verticle;
    private HeadraceClient shared;

    @BeforeEach
    void createClientInVerticle(Vertx injected) {
        vertx = injected;
        verticle = deploy(ThreadingModel.EVENT_LOOP);
        shared = call(verticle, this::create);
    }

    @ParameterizedTest
    @EnumSource
    void signalsEverySourceOnSubscriberContext(Caller caller) {
        Context context = contextOf(caller);
        StreamName stream = stream("events", 2);
        StreamName bytes = stream("bytes", 1);
        ReaderGroup group = createGroup(stream);
        EventWriter<String> writer = shared.writer(stream, Serializers.utf8());
        Map<String, Flowable<?>> sources = new LinkedHashMap<>();
        sources.put("single", shared.administration().scopeExists(scope).toFlowable());
        sources.put("write", writer.write("key", "0").toFlowable());
        sources.put(
                "writeAll", writer.writeAll(numbers(300).map(StreamRecord::of)).toFlowable());
        sources.put(
                "transaction",
                writer.writeAtomically(
                                numbers(3).map(key -> StreamRecord.of(key).withKey(key)))
                        .toFlowable());
        sources.put(
                "bytes", shared.byteWriter(bytes).write(ByteBuffer.allocate(1)).toFlowable());
        sources.put("events", shared.reader(stream, Serializers.utf8()).events().take(300));
        sources.put("ranges", shared.reader(stream, Serializers.utf8()).ranges());
        sources.put("listing", shared.administration().streams(scope));
        sources.put("checkpoint", group.checkpoint("checkpoint").toFlowable());
        sources.put(
                "group",
                group.reader("reader", Serializers.utf8())
                        .deliveries()
                        .doOnNext(Delivery::ack)
                        .take(300));
        sources.put("close", writer.close().toFlowable());
        sources.forEach(
                (name, source) -> subscribeOn(context, source).withTag(name).assertComplete());

        StreamName missing = new StreamName(scope, "missing");
        subscribeOn(context, shared.reader(missing, Serializers.utf8()).events())
                .assertError(Exception.class);
        subscribeOn(context, writer.write("late").toFlowable()).assertError(ClosedException.class);
        subscribeOn(context, shared.shutdown().toFlowable()).assertComplete();
        subscribeOn(context, shared.administration().scopes()).assertError(ClosedException.class);
    }

    @ParameterizedTest
    @EnumSource
    void callsHandlersOnSubscriberContext(Caller caller) {
        Context context = contextOf(caller);
        StreamName stream = filled(20);
        admin.sealStream(stream).blockingAwait();
        Set<Boolean> onContext = ConcurrentHashMap.newKeySet();
        GroupReader<String> reader = createGroup(stream).reader("reader", Serializers.utf8());
        Completable handling = Completable.defer(() -> reader.handle(event -> {
                    onContext.add(isOn(context));
                    return Completable.complete().subscribeOn(Schedulers.single());
                })
                .completion());
        subscribeOn(context, handling.toFlowable()).assertComplete();
        assertThat(onContext).containsExactly(true);
    }

    /** Vert.x clients refer to their state weakly, and rely on the context that created them to retain it. */
    @Test
    void survivesGarbageCollection() {
        System.gc();
        StreamName stream = stream("events", 1);
        shared.writer(stream, Serializers.utf8()).write("1").ignoreElement().blockingAwait();
        assertThat(readAll(stream)).containsExactly("1");
    }

    @Test
    void runsOnEventLoopOfCreatingVerticle() {
        Thread signalling = shared.administration()
                .scopeExists(scope)
                .map(exists -> Thread.currentThread())
                .blockingGet();
        assertThat(signalling).isSameAs(call(verticle, Thread::currentThread));
    }

    @Test
    void resumesPublisherOnSubscriberContext() {
        Context worker = contextOf(Caller.WORKER_VERTICLE);
        Set<Boolean> onWorker = ConcurrentHashMap.newKeySet();
        Completable written = shared.writer(
                        stream("events", 1),
                        Serializers.utf8(),
                        WriterOptions.defaults().withMaxBytesInFlight(500))
                .writeAll(numbers(50)
                        .doOnNext(event -> onWorker.add(isOn(worker)))
                        .map(StreamRecord::of));
        subscribeOn(worker, written.toFlowable()).assertComplete();
        assertThat(onWorker).containsExactly(true);
    }

    @ParameterizedTest
    @EnumSource(names = {"SAME_VERTICLE", "WORKER_VERTICLE"})
    void emitsOnlyRequestedEvents(Caller caller) {
        AtomicInteger emitted = new AtomicInteger();
        Flowable<Event<String>> events =
                shared.reader(filled(100), counting(emitted)).events();
        TestSubscriber<Event<String>> subscriber = call(contextOf(caller), () -> events.test(3));
        SubscriberAwaiter.await(subscriber, 3);
        awaitRoundTrip();
        assertThat(emitted).hasValue(3);
    }

    @Test
    void stopsEmittingWhileWorkerIsBlocked() {
        int count = 5_000;
        AtomicInteger emitted = new AtomicInteger();
        CompletableFuture<Void> entered = new CompletableFuture<>();
        CompletableFuture<Void> release = new CompletableFuture<>();
        Flowable<String> events = shared.reader(filled(count), counting(emitted))
                .events()
                .map(Event::value)
                .doOnNext(event -> {
                    entered.complete(null);
                    release.join();
                });
        TestSubscriber<String> subscriber = call(contextOf(Caller.WORKER_VERTICLE), events::test);
        entered.join();
        IntStream.range(0, 5).forEach(i -> awaitRoundTrip());
        int whileBlocked = emitted.get();
        release.complete(null);

        assertThat(whileBlocked).isLessThanOrEqualTo(1_000);
        SubscriberAwaiter.await(subscriber, count)
                .assertValueSequence(numbers(count).blockingIterable());
    }

    @Test
    void failsSubscriptionWhoseWorkerPoolWasClosed() {
        Context worker = deploy(
                new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER).setWorkerPoolName("own"));
        StreamName stream = filled(1);
        TestSubscriber<Event<String>> subscriber =
                call(worker, shared.reader(stream, Serializers.utf8()).events()::test);
        SubscriberAwaiter.await(subscriber, 1);
        vertx.undeploy(worker.deploymentID()).await();
        client.writer(stream, Serializers.utf8()).write("late").ignoreElement().blockingAwait();
        subscriber.awaitDone(HANG_SECONDS, SECONDS).assertValueCount(1).assertError(ClosedException.class);
    }

    @ParameterizedTest
    @EnumSource(names = {"EVENT_LOOP", "WORKER"})
    void leavesGroupBeforeUndeploymentCompletes(ThreadingModel model) {
        Context context = deploy(model);
        HeadraceClient owned = call(context, this::create);
        ReaderGroup group = joinGroup(context, owned);
        vertx.undeploy(context.deploymentID()).await();

        assertThat(group.readers().blockingGet()).isEmpty();
        owned.administration().scopeExists(scope).test().assertError(ClosedException.class);
        awaitRoundTrip();
    }

    @Test
    void leavesGroupBeforeVertxCloses() {
        Vertx other = Vertx.vertx();
        HeadraceClient owned = HeadraceClient.create(other, ClientOptions.of(server.controller()));
        ReaderGroup group = joinGroup(verticle, owned);
        other.close().await();
        assertThat(group.readers().blockingGet()).isEmpty();
    }

    @Test
    void leavesVertxRunningAfterClose() {
        create().close();
        shared.close();
        assertThat(create().administration().scopeExists(scope).blockingGet()).isTrue();
    }

    @Test
    void closesFromWorkerVerticle() {
        Context worker = contextOf(Caller.WORKER_VERTICLE);
        HeadraceClient owned = call(worker, this::create);
        ReaderGroup group = joinGroup(worker, owned);
        run(worker, owned::close);
        assertThat(group.readers().blockingGet()).isEmpty();
    }

    /** The client cannot finish closing while its own loop is held, so a blocking close would return too late. */
    @Test
    void closesWithoutBlockingForeignEventLoop() {
        CompletableFuture<Void> entered = new CompletableFuture<>();
        CompletableFuture<Void> release = new CompletableFuture<>();
        var unused = admin.scopeExists(scope).subscribe(exists -> {
            entered.complete(null);
            release.join();
        });
        entered.join();
        CompletableFuture<Void> returned = new CompletableFuture<>();
        verticle.runOnContext(ignored -> {
            client.close();
            returned.complete(null);
        });
        try {
            assertThat(returned).succeedsWithin(8, SECONDS);
        } finally {
            release.complete(null);
        }
    }

    private HeadraceClient create() {
        return HeadraceClient.create(vertx, ClientOptions.of(server.controller()));
    }

    private Context deploy(ThreadingModel model) {
        return deploy(new DeploymentOptions().setThreadingModel(model));
    }

    private Context deploy(DeploymentOptions options) {
        Promise<Context> deployed = Promise.promise();
        vertx.deployVerticle(
                        context -> {
                            deployed.complete(context);
                            return Future.succeededFuture();
                        },
                        options)
                .await();
        return deployed.future().await();
    }

    private Context contextOf(Caller caller) {
        return switch (caller) {
            case SAME_VERTICLE -> verticle;
            case DUPLICATED_CONTEXT -> ((ContextInternal) verticle).duplicate();
            case OTHER_VERTICLE -> deploy(ThreadingModel.EVENT_LOOP);
            case WORKER_VERTICLE -> deploy(ThreadingModel.WORKER);
        };
    }

    private static <T> T call(Context context, Supplier<T> action) {
        CompletableFuture<T> result = new CompletableFuture<>();
        context.runOnContext(ignored -> result.completeAsync(action, Runnable::run));
        return result.join();
    }

    private static void run(Context context, Runnable action) {
        var unused = call(context, () -> {
            action.run();
            return context;
        });
    }

    private static boolean isOn(Context context) {
        return ((ContextInternal) context).isRunningOnContext();
    }

    /**
     * Subscribes on {@code context}, waits for termination and asserts that all signals arrived there. Demand comes from
     * the test thread, which must not draw the items to that thread.
     */
    private static <T> TestSubscriber<T> subscribeOn(Context context, Flowable<T> source) {
        Set<Boolean> onContext = ConcurrentHashMap.newKeySet();
        CompletableFuture<Void> signalled = new CompletableFuture<>();
        TestSubscriber<T> subscriber = call(
                context,
                () -> source.doOnEach(signal -> {
                            onContext.add(isOn(context));
                            signalled.complete(null);
                        })
                        .test(1));
        signalled.join();
        run(context, () -> {});
        subscriber.request(Long.MAX_VALUE);
        subscriber.awaitDone(HANG_SECONDS, SECONDS);
        assertThat(onContext).containsExactly(true);
        return subscriber;
    }

    private static Flowable<String> numbers(int count) {
        return Flowable.range(0, count).map(String::valueOf);
    }

    private StreamName filled(int count) {
        StreamName stream = stream("events", 1);
        client.writer(stream, Serializers.utf8())
                .writeAll(numbers(count).map(StreamRecord::of))
                .blockingAwait();
        return stream;
    }

    /** Counts the events that the client has decoded, which it does just before emitting each. */
    private static Serializer<String> counting(AtomicInteger decoded) {
        return new Serializer<>() {
            @Override
            public byte[] serialize(String event) {
                return Serializers.utf8().serialize(event);
            }

            @Override
            public String deserialize(ByteBuffer bytes) {
                decoded.incrementAndGet();
                return Serializers.utf8().deserialize(bytes);
            }
        };
    }

    /** Gives the shared client's loop several turns. */
    private void awaitRoundTrip() {
        assertThat(shared.administration().scopeExists(scope).blockingGet()).isTrue();
    }

    private ReaderGroup createGroup(StreamName stream) {
        client.readerGroups(scope)
                .create("group", ReaderGroupConfiguration.of(stream))
                .ignoreElement()
                .blockingAwait();
        return shared.readerGroups(scope).group("group");
    }

    /** Joins a new group through {@code member}, and returns the group as another client sees it. */
    private ReaderGroup joinGroup(Context context, HeadraceClient member) {
        ReaderGroup group = createGroup(filled(1));
        Flowable<?> events = member.readerGroups(scope)
                .group(group.name())
                .reader("reader", Serializers.utf8())
                .deliveries()
                .doOnNext(Delivery::ack)
                .map(Delivery::event);
        SubscriberAwaiter.await(call(context, events::test), 1);
        assertThat(group.readers().blockingGet()).containsExactly("reader");
        return group;
    }
}
