/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.headrace.engine.log.LogStore;
import io.headrace.engine.partition.Loop;
import io.headrace.engine.partition.Partition;
import io.headrace.engine.partition.PartitionListener;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsMachine;
import io.headrace.engine.streams.StreamsMachine;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.security.Access;
import io.headrace.testkit.log.MemoryLogs;
import io.headrace.verticles.host.HostOptions;
import io.headrace.verticles.host.PartitionHost;
import io.headrace.verticles.host.Partitions;
import io.headrace.verticles.net.Endpoint;
import io.headrace.verticles.net.Tls;
import io.netty.buffer.PooledByteBufAllocator;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.client.GrpcClientRequest;
import io.vertx.grpc.client.GrpcClientResponse;
import io.vertx.grpc.common.GrpcMessageDecoder;
import io.vertx.grpc.common.GrpcMessageEncoder;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.common.ServiceMethod;
import io.vertx.grpc.common.ServiceName;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A controller on an ephemeral port with a gRPC client, backed by real partitions with in-memory logs. */
public final class TestController implements AutoCloseable {
    static final Endpoint STORE = new Endpoint("store.test", 12345);

    private static final ServiceName SERVICE =
            ServiceName.create("io.pravega.controller.stream.api.grpc.v1", "ControllerService");
    private static final int STREAMS = 3;

    static final int CONNECTIONS = 20;

    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(2));
    private final LogStore logs = new MemoryLogs();
    private final PartitionHost host = await(PartitionHost.start(vertx, 2, HostOptions.DEFAULT, (name, cause) -> {}));
    private final GrpcClient client = GrpcClient.client(vertx);
    private final Partitions<StreamCommand, StreamReply> streams = Partitions.ofScopes(Partitions.evenTable(STREAMS));
    private final Context context = vertx.getOrCreateContext();
    final int port;

    public TestController() {
        this(new ControlOptions("127.0.0.1", 0, CONNECTIONS));
    }

    TestController(ControlOptions options) {
        this(options, StreamsOptions.of(0, STREAMS).heapBytes());
    }

    TestController(Access access) {
        this(
                new ControlOptions("127.0.0.1", 0, CONNECTIONS),
                StreamsOptions.of(0, STREAMS).heapBytes(),
                access);
    }

    /** @param heapBytes the heap limit for the state of each {@code streams} partition */
    TestController(ControlOptions options, long heapBytes) {
        this(options, heapBytes, Access.OPEN);
    }

    private TestController(ControlOptions options, long heapBytes, Access access) {
        Partitions<SegmentCommand, SegmentReply> segments = Partitions.ofSegments(Partitions.evenTable(1));
        segments.place(
                0,
                host.open(
                        "segments",
                        (name, loop, listener) ->
                                partition(name, new SegmentsMachine(PooledByteBufAllocator.DEFAULT), loop, listener),
                        Partitions::bytesOf));
        for (int i = 0; i < STREAMS; i++) {
            int number = i;
            streams.place(
                    i,
                    host.open(
                            "streams-" + i,
                            (name, loop, listener) -> {
                                Self self = new Self(loop);
                                self.partition = partition(
                                        name,
                                        new StreamsMachine(
                                                StreamsOptions.of(number, STREAMS)
                                                        .withHeapBytes(heapBytes),
                                                (command, replyTo) -> loop.execute(
                                                        () -> segments.submit(command.segment(), command, replyTo)),
                                                (command, replyTo) -> loop.execute(
                                                        () -> streams.submit(command.scope(), command, replyTo)),
                                                self),
                                        loop,
                                        listener);
                                return self.partition;
                            },
                            command -> 512));
        }
        ControlVerticle verticle = new ControlVerticle(
                options, streams, Directory.of(new Endpoint("here.test", 0), STORE), access, Tls.OFF);
        await(vertx.deployVerticle(verticle));
        port = verticle.port();
    }

    /** Returns the {@code streams} partitions, for testing other listeners. */
    public Partitions<StreamCommand, StreamReply> streams() {
        return streams;
    }

    private <C, R> Partition<C, R> partition(
            String name, StateMachine<C, R> machine, Loop loop, PartitionListener listener) {
        return new Partition<>(
                name,
                machine,
                logs,
                (MemoryLogs) logs,
                loop,
                System::currentTimeMillis,
                new SplittableRandom(1),
                PartitionOptions.DEFAULT,
                listener);
    }

    /** Submits commands from a state machine to its own partition. */
    private static final class Self implements Consumer<StreamCommand>, ReplyTo<StreamReply> {
        private final Loop loop;
        private @Nullable Partition<StreamCommand, StreamReply> partition;

        Self(Loop loop) {
            this.loop = loop;
        }

        @Override
        public void accept(StreamCommand command) {
            loop.execute(() -> Objects.requireNonNull(partition).submit(command, this));
        }

        @Override
        public void reply(StreamReply reply) {}

        @Override
        public void lost(String reason) {}
    }

    /** The result of a call. */
    record Answer<A>(
            GrpcStatus status, String text, @Nullable A message) {}

    /** Calls a procedure and waits for the result. */
    <Q extends Message, A extends Message> Answer<A> call(String procedure, Q request, A response) {
        return call(procedure, request, response, call -> call);
    }

    /** Calls a procedure with a customized request and waits for the result. */
    <Q extends Message, A extends Message> Answer<A> call(
            String procedure, Q request, A response, UnaryOperator<GrpcClientRequest<Q, A>> about) {
        ServiceMethod<A, Q> method = ServiceMethod.client(
                SERVICE, procedure, GrpcMessageEncoder.encoder(), GrpcMessageDecoder.decoder(response));
        Promise<Answer<A>> end = Promise.promise();
        // Run on the event loop; otherwise the response could complete before its handlers are set.
        context.runOnContext(nothing -> client.request(SocketAddress.inetSocketAddress(port, "127.0.0.1"), method)
                .compose(call -> about.apply(call).send(request))
                .compose(TestController::answer)
                .onComplete(end));
        return await(end.future());
    }

    private static <A> Future<Answer<A>> answer(GrpcClientResponse<?, A> response) {
        Promise<Answer<A>> end = Promise.promise();
        AtomicReference<@Nullable A> message = new AtomicReference<>();
        response.handler(message::set);
        response.exceptionHandler(end::tryFail);
        response.endHandler(nothing -> end.tryComplete(new Answer<>(
                response.status(), Objects.requireNonNullElse(response.statusMessage(), ""), message.get())));
        return end.future();
    }

    /** Calls a procedure and asserts that it succeeds. */
    <Q extends Message, A extends Message> A ask(String procedure, Q request, A response) {
        Answer<A> answer = call(procedure, request, response);
        assertThat(answer.status()).as("%s: %s", procedure, answer.text()).isEqualTo(GrpcStatus.OK);
        return Objects.requireNonNull(answer.message());
    }

    /** Calls a procedure and asserts that it fails with the given status and a readable message. */
    void refused(GrpcStatus expected, String procedure, Message request, Message response) {
        Answer<?> answer = call(procedure, request, response);
        assertThat(answer.status()).as("%s: %s", procedure, answer.text()).isEqualTo(expected);
        assertReadable(answer.text());
        assertThat(answer.message()).isNull();
    }

    /** Asserts that an error message is not blank and exposes no implementation details. */
    static void assertReadable(String text) {
        assertThat(text).isNotBlank().doesNotContain("Exception", "java.", "io.headrace", "\n", "null");
    }

    @Override
    public void close() {
        await(client.close());
        await(host.close());
        await(vertx.close());
    }

    private static <T> T await(Future<T> future) {
        try {
            return future.toCompletionStage().toCompletableFuture().get(30, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
