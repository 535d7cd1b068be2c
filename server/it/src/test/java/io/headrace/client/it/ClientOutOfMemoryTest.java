/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.UnavailableException;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.ClientLoopGroup;
import io.headrace.client.internal.producer.IdempotentProducer;
import io.headrace.client.internal.wire.StoreConnection;
import io.headrace.client.internal.wire.StoreConnectionPool.Purpose;
import io.headrace.client.internal.write.SingleWrite;
import io.headrace.client.internal.write.StreamWriter;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.SegmentRequest.GetStreamSegmentInfo;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetClient;
import io.vertx.grpc.client.GrpcClient;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Verifies that sends and receives that run out of memory are retried and never falsely reported as successful. */
final class ClientOutOfMemoryTest extends ClientTest {
    private static final String LARGE = "x".repeat(100_000);

    private final ClientLoopGroup loops = ClientLoopGroup.start(1);
    private final ClientLoop loop = loops.all().get(0);
    private final AtomicInteger largeAllocations = new AtomicInteger();

    /** Fails the allocation for the first large event. */
    private final ByteBufAllocator allocator = new AbstractByteBufAllocator(true) {
        @Override
        protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
            return ByteBufAllocator.DEFAULT.heapBuffer(initialCapacity, maxCapacity);
        }

        @Override
        protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
            if (initialCapacity >= LARGE.length() && largeAllocations.getAndIncrement() == 0) {
                throw new OutOfMemoryError("injected failure");
            }
            return ByteBufAllocator.DEFAULT.directBuffer(initialCapacity, maxCapacity);
        }

        @Override
        public boolean isDirectBufferPooled() {
            return true;
        }
    };

    private final LoopResources resources = LoopResources.create(
            loop,
            GrpcClient.client(loops.vertx()),
            withFailingAllocator(loops.vertx().createNetClient()),
            ClientOptions.of(server.controller()));

    private NetClient withFailingAllocator(NetClient client) {
        return (NetClient) Proxy.newProxyInstance(
                NetClient.class.getClassLoader(), new Class<?>[] {NetClient.class}, (self, method, arguments) -> {
                    Object result = method.invoke(client, arguments);
                    return result instanceof Future<?> connected
                            ? connected.onSuccess(socket -> ((NetSocketInternal) socket)
                                    .channelHandlerContext()
                                    .channel()
                                    .config()
                                    .setAllocator(allocator))
                            : result;
                });
    }

    @AfterEach
    void tearDown() {
        loops.close().toCompletionStage().toCompletableFuture().join();
    }

    @Test
    void resendsEventInOrderAfterAllocationFailure() {
        StreamName stream = stream("a", 1);
        StreamWriter writer = new StreamWriter(resources, stream, WriterOptions.defaults());
        assertBothAreStored(stream, event -> SingleWrite.of(writer, "k", event, Serializers.utf8()));
    }

    @Test
    void resendsNumberedEventInOrderAfterAllocationFailure() {
        StreamName stream = stream("a", 1);
        IdempotentProducer producer = new IdempotentProducer(resources, stream, "p", WriterOptions.defaults());
        AtomicInteger last = new AtomicInteger();
        assertBothAreStored(
                stream,
                event -> loop.single(() -> producer.write(
                        last.incrementAndGet(),
                        StreamRecord.of(event.getBytes(StandardCharsets.UTF_8)).withKey("k"))));
    }

    private void assertBothAreStored(StreamName stream, Function<String, Single<?>> write) {
        var first = write.apply(LARGE).test();
        Flowable.interval(10, TimeUnit.MILLISECONDS)
                .takeUntil(i -> largeAllocations.get() > 0)
                .ignoreElements()
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .blockingAwait();
        write.apply("small").ignoreElement().blockingAwait();
        first.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertNoErrors();
        assertThat(readAll(stream)).containsExactly(LARGE, "small");
    }

    @Test
    void failsPendingRequestsWhenResponseHandlerRunsOutOfMemory() {
        StreamName stream = stream("a", 1);
        String segment = stream + "/0.#epoch.0";
        Promise<Void> notified = Promise.promise();
        loop.completable(() -> resources
                        .stores()
                        .connect(segment, Purpose.REQUEST)
                        .compose(connection -> {
                            connection.register(new StubExchange(() -> {}, notified));
                            long id = connection.register(new StubExchange(
                                    () -> {
                                        throw new OutOfMemoryError("injected failure");
                                    },
                                    Promise.promise()));
                            connection.send(new GetStreamSegmentInfo(id, segment, ""));
                            return notified.future();
                        }))
                .test()
                .awaitDone(HANG_SECONDS, TimeUnit.SECONDS)
                .assertError(UnavailableException.class);
    }

    private record StubExchange(Runnable task, Promise<Void> lost) implements StoreConnection.Exchange {
        @Override
        public void onReply(Reply reply) {
            task.run();
        }

        @Override
        public void onConnectionLost(HeadraceException cause) {
            lost.fail(cause);
        }
    }
}
