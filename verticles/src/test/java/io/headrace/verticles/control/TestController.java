/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.headrace.codecs.node.Endpoint;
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
import io.headrace.security.AccessService;
import io.headrace.testkit.log.InMemoryLogStore;
import io.headrace.verticles.host.FeatureLevel;
import io.headrace.verticles.host.HostOptions;
import io.headrace.verticles.host.PartitionHost;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.net.ListenerTls;
import io.netty.buffer.PooledByteBufAllocator;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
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

    private final Vertx vertx;
    private final String deployment;
    private final LogStore logs = new InMemoryLogStore();
    private final PartitionHost host;
    private final GrpcClient client;
    private final PartitionRouter<SegmentCommand, SegmentReply> segments =
            PartitionRouter.ofSegments(PartitionRouter.evenTable(1));
    private final PartitionRouter<StreamCommand, StreamReply> streams =
            PartitionRouter.ofScopes(PartitionRouter.evenTable(STREAMS));
    private final Context context;
    final int port;

    public TestController(Vertx vertx) {
        this(vertx, new ControlOptions("127.0.0.1", 0, CONNECTIONS));
    }

    TestController(Vertx vertx, ControlOptions options) {
        this(vertx, options, StreamsOptions.of(0, STREAMS).heapBytes());
    }

    TestController(Vertx vertx, AccessService access) {
        this(
                vertx,
                new ControlOptions("127.0.0.1", 0, CONNECTIONS),
                StreamsOptions.of(0, STREAMS).heapBytes(),
                access);
    }

    /** @param heapBytes the heap limit for the state of each {@code streams} partition */
    TestController(Vertx vertx, ControlOptions options, long heapBytes) {
        this(vertx, options, heapBytes, AccessService.OPEN);
    }

    private TestController(Vertx vertx, ControlOptions options, long heapBytes, AccessService access) {
        this.vertx = vertx;
        host = await(PartitionHost.start(vertx, 2, HostOptions.DEFAULT, (name, cause) -> {}));
        client = GrpcClient.client(vertx);
        context = vertx.getOrCreateContext();
        segments.setLocal(
                0,
                host.open(
                        "segments",
                        (name, loop, listener) ->
                                partition(name, new SegmentsMachine(PooledByteBufAllocator.DEFAULT), loop, listener),
                        PartitionRouter::estimateBytes));
        for (int i = 0; i < STREAMS; i++) {
            int number = i;
            streams.setLocal(
                    i,
                    host.open(
                            "streams-" + i,
                            (name, loop, listener) -> {
                                SelfSubmitter self = new SelfSubmitter(loop);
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
                options,
                streams,
                segments,
                EndpointDirectory.of(new Endpoint("here.test", 0), STORE),
                access,
                ListenerTls.OFF);
        deployment = await(vertx.deployVerticle(verticle));
        port = verticle.port();
    }

    void setFeatureLevel(FeatureLevel level) {
        segments.setFeatureLevel(() -> level);
        streams.setFeatureLevel(() -> level);
    }

    /** Returns the {@code streams} partitions, for testing other listeners. */
    public PartitionRouter<StreamCommand, StreamReply> streams() {
        return streams;
    }

    private <C, R> Partition<C, R> partition(
            String name, StateMachine<C, R> machine, Loop loop, PartitionListener listener) {
        return new Partition<>(
                name,
                machine,
                logs,
                (InMemoryLogStore) logs,
                loop,
                System::currentTimeMillis,
                new SplittableRandom(1),
                PartitionOptions.DEFAULT,
                listener);
    }

    /** Submits commands from a state machine to its own partition. */
    private static final class SelfSubmitter implements Consumer<StreamCommand>, ReplyTo<StreamReply> {
        private final Loop loop;
        private @Nullable Partition<StreamCommand, StreamReply> partition;

        SelfSubmitter(Loop loop) {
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
    record CallResult<A>(
            GrpcStatus status, String text, @Nullable A message) {}

    /** Calls a procedure and waits for the result. */
    <Q extends Message, A extends Message> CallResult<A> call(String procedure, Q request, A response) {
        return call(procedure, request, response, call -> call);
    }

    /** Calls a procedure with a customized request and waits for the result. */
    <Q extends Message, A extends Message> CallResult<A> call(
            String procedure, Q request, A response, UnaryOperator<GrpcClientRequest<Q, A>> customizer) {
        ServiceMethod<A, Q> method = ServiceMethod.client(
                SERVICE, procedure, GrpcMessageEncoder.encoder(), GrpcMessageDecoder.decoder(response));
        Promise<CallResult<A>> promise = Promise.promise();
        // Run on the event loop; otherwise the response could complete before its handlers are set.
        context.runOnContext(v -> client.request(SocketAddress.inetSocketAddress(port, "127.0.0.1"), method)
                .compose(call -> customizer.apply(call).send(request))
                .compose(TestController::collectResult)
                .onComplete(promise));
        return await(promise.future());
    }

    private static <A> Future<CallResult<A>> collectResult(GrpcClientResponse<?, A> response) {
        Promise<CallResult<A>> promise = Promise.promise();
        AtomicReference<@Nullable A> message = new AtomicReference<>();
        response.handler(message::set);
        response.exceptionHandler(promise::tryFail);
        response.endHandler(v -> promise.tryComplete(new CallResult<>(
                response.status(), Objects.requireNonNullElse(response.statusMessage(), ""), message.get())));
        return promise.future();
    }

    /** Calls a procedure and asserts that it succeeds. */
    <Q extends Message, A extends Message> A callOk(String procedure, Q request, A response) {
        CallResult<A> result = call(procedure, request, response);
        assertThat(result.status()).as("%s: %s", procedure, result.text()).isEqualTo(GrpcStatus.OK);
        return Objects.requireNonNull(result.message());
    }

    /** Calls a procedure and asserts that it fails with the given status and a readable message. */
    void assertRejected(GrpcStatus expected, String procedure, Message request, Message response) {
        CallResult<?> result = call(procedure, request, response);
        assertThat(result.status()).as("%s: %s", procedure, result.text()).isEqualTo(expected);
        assertReadable(result.text());
        assertThat(result.message()).isNull();
    }

    /** Asserts that an error message is not blank and exposes no implementation details. */
    static void assertReadable(String text) {
        assertThat(text).isNotBlank().doesNotContain("Exception", "java.", "io.headrace", "\n", "null");
    }

    @Override
    public void close() {
        await(client.close());
        await(host.close());
        await(vertx.undeploy(deployment));
    }

    private static <T> T await(Future<T> future) {
        try {
            return future.toCompletionStage().toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
