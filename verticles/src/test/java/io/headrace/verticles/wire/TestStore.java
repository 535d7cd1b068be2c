/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.Clock;
import io.headrace.engine.partition.Partition;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsMachine;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.AccessService;
import io.headrace.testkit.log.InMemoryLogStore;
import io.headrace.verticles.host.HostOptions;
import io.headrace.verticles.host.PartitionFactory;
import io.headrace.verticles.host.PartitionHost;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.net.ListenerTls;
import io.netty.buffer.PooledByteBufAllocator;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/** A segment store on an ephemeral port, with real sockets, real partitions and in-memory logs. */
final class TestStore implements AutoCloseable {
    static final int PARTITIONS = 4;
    static final WireOptions OPTIONS = WireOptions.DEFAULT.withAddress("127.0.0.1", 0);

    final InMemoryLogStore logs = new InMemoryLogStore();
    final WireNode node;
    final PartitionHost host;
    final PartitionRouter<SegmentCommand, SegmentReply> partitions =
            PartitionRouter.ofSegments(PartitionRouter.evenTable(PARTITIONS));
    final int port;

    /** Counts the ticks of the first Vert.x timer, which has ID 0. */
    final LongAdder ticks = new LongAdder();

    /** The reply to every lookup of a stream's format. */
    volatile StreamReply formatReply = new StreamReply.Configuration(
            new StreamName("s", "t"),
            StreamConfiguration.of(ScalingPolicy.fixed(1)),
            new StreamReply.Identity(new UUID(0, 1), 0));

    private final Vertx vertx;
    private final long timer;
    private final String deployment;

    TestStore(Vertx vertx) {
        this(vertx, OPTIONS, 64 << 20);
    }

    TestStore(Vertx vertx, WireOptions options, long requestBytes) {
        this(vertx, options, requestBytes, AccessService.OPEN);
    }

    TestStore(Vertx vertx, WireOptions options, long requestBytes, AccessService access) {
        this(vertx, options, requestBytes, access, System::currentTimeMillis);
    }

    TestStore(Vertx vertx, WireOptions options, long requestBytes, AccessService access, Clock clock) {
        this.vertx = vertx;
        timer = vertx.setPeriodic(10, id -> ticks.increment());
        host = await(PartitionHost.start(vertx, 2, HostOptions.DEFAULT, (name, cause) -> {}));
        PartitionFactory<SegmentCommand, SegmentReply> factory = (name, loop, listener) -> new Partition<>(
                name,
                new SegmentsMachine(PooledByteBufAllocator.DEFAULT),
                logs,
                logs,
                loop,
                clock,
                new SplittableRandom(1),
                PartitionOptions.DEFAULT,
                listener);
        for (int i = 0; i < PARTITIONS; i++) {
            partitions.setLocal(i, host.open(name(i), factory, PartitionRouter::estimateBytes));
        }
        PartitionRouter<StreamCommand, StreamReply> streams = PartitionRouter.ofScopes(PartitionRouter.evenTable(1));
        streams.setRemoteTransport((partition, command, replyTo) -> replyTo.reply(formatReply));
        node = new WireNode(partitions, streams, requestBytes, options, access, ListenerTls.OFF);
        Queue<WireVerticle> verticles = new ConcurrentLinkedQueue<>();
        Supplier<WireVerticle> next = () -> {
            WireVerticle verticle = new WireVerticle(node);
            verticles.add(verticle);
            return verticle;
        };
        deployment = await(vertx.deployVerticle(next, new DeploymentOptions().setInstances(2)));
        port = verticles.element().port();
        assertThat(verticles).allMatch(verticle -> verticle.port() == port);
    }

    static String name(int partition) {
        return "segments-" + partition;
    }

    /** Returns the name of the partition that owns a segment. */
    String partitionOf(String segment) {
        return name(partitions.indexOf(segment));
    }

    /** Creates a segment directly on its partition, as the controller does. */
    void create(String segment) {
        execute(new SegmentCommand.Create(segment, 0, 0, 0));
    }

    /** Executes a command that must succeed. */
    void execute(SegmentCommand command) {
        CompletableFuture<SegmentReply> result = new CompletableFuture<>();
        partitions.submit(command.segment(), command, new ReplyTo<>() {
            @Override
            public void reply(SegmentReply reply) {
                result.complete(reply);
            }

            @Override
            public void lost(String reason) {
                result.completeExceptionally(new AssertionError(reason));
            }
        });
        assertThat(result.join()).isNotInstanceOf(SegmentReply.Rejection.class);
    }

    WireClient connect() {
        return new WireClient(port);
    }

    /** Stops the listener, as during node shutdown. */
    void stopListener() {
        await(vertx.undeploy(deployment));
    }

    @Override
    public void close() {
        await(host.close());
        if (vertx.deploymentIDs().contains(deployment)) {
            stopListener();
        }
        vertx.cancelTimer(timer);
    }

    static <T> T await(Future<T> future) {
        try {
            return future.toCompletionStage().toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
