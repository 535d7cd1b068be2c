/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.host;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.Partition;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.testkit.log.EchoMachine;
import io.headrace.testkit.log.InMemoryLogStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
final class PartitionHostTest {
    private static final HostOptions OPTIONS = new HostOptions(5, 1, 20, 3, 1000);

    private final InMemoryLogStore logs = new InMemoryLogStore();
    private final List<String> fenced = new CopyOnWriteArrayList<>();
    private final List<EchoMachine> machines = new CopyOnWriteArrayList<>();
    private final Set<String> threads = ConcurrentHashMap.newKeySet();
    private final List<String> opened = new CopyOnWriteArrayList<>();
    private PartitionHost host;
    private Vertx vertx;

    @BeforeEach
    void setUp(Vertx vertx) {
        this.vertx = vertx;
        host = await(PartitionHost.start(vertx, 2, OPTIONS, (name, cause) -> fenced.add(name)));
    }

    @AfterEach
    void close() {
        await(host.close());
    }

    private static <T> T await(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(HANG_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    private HostedPartition<Long, Long> open(String name) {
        return open(host, name);
    }

    private HostedPartition<Long, Long> open(PartitionHost targetHost, String name) {
        return targetHost.open(
                name,
                (partition, loop, listener) -> {
                    EchoMachine machine = new EchoMachine();
                    machines.add(machine);
                    opened.add(partition);
                    threads.add(Thread.currentThread().getName());
                    return new Partition<>(
                            partition,
                            machine,
                            logs,
                            logs,
                            loop,
                            System::currentTimeMillis,
                            new SplittableRandom(1),
                            PartitionOptions.DEFAULT,
                            listener);
                },
                number -> number);
    }

    /** Submits a number and returns the partition's running sum, or -1 if the command is lost. */
    private static CompletableFuture<Long> submit(HostedPartition<Long, Long> partition, long number) {
        Reply reply = new Reply();
        partition.submit(number, reply);
        return reply.result;
    }

    private static class Reply implements ReplyTo<Long> {
        final CompletableFuture<Long> result = new CompletableFuture<>();

        @Override
        public void reply(Long sum) {
            result.complete(sum);
        }

        @Override
        public void lost(String reason) {
            result.complete(-1L);
        }
    }

    @Test
    void queuesCommandsUntilPartitionIsServing() {
        HostedPartition<Long, Long> partition = open("p");
        assertThat(submit(partition, 1).join()).isEqualTo(1);
        assertThat(submit(partition, 2).join()).isEqualTo(3);
        assertThat(partition.state()).isEqualTo(HostedPartition.State.SERVING);
    }

    @Test
    void measuresUsagePerPartition() {
        HostedPartition<Long, Long> busy = open("busy");
        HostedPartition<Long, Long> idle = open("idle");
        submit(busy, 700).join();
        eventually(() -> busy.usage().commandBytes() == 700);
        assertThat(busy.usage().loopNanos()).isPositive();
        assertThat(idle.usage().commandBytes()).isZero();
    }

    @Test
    void recoversPartitionWithWaitingClientFirst() {
        PartitionHost single = await(PartitionHost.start(vertx, 1, OPTIONS, (name, cause) -> {}));
        HostedPartition<Long, Long> first = open(single, "first");
        submit(first, 0).join();
        opened.clear();
        // One task, so that no recovery completes before all partitions are queued.
        first.loop().execute(() -> {
            for (int i = 0; i < 50; i++) {
                open(single, "idle-" + i);
            }
            var unused = submit(open(single, "wanted"), 1);
        });
        eventually(() -> opened.size() == 51);
        assertThat(opened).endsWith("idle-49");
        await(single.close());
    }

    @Test
    void preservesBatchOrder() {
        HostedPartition<Long, Long> partition = open("p");
        assertThat(submit(partition, 0).join()).isZero();
        List<Long> sums = Collections.synchronizedList(new ArrayList<>());
        CommandBatch<Long, Long> batch = new CommandBatch<>();
        Reply last = new Reply();
        for (int i = 1; i <= 100; i++) {
            int number = i;
            batch.add(1L, new ReplyTo<>() {
                @Override
                public void reply(Long sum) {
                    sums.add(sum);
                    if (number == 100) {
                        last.reply(sum);
                    }
                }

                @Override
                public void lost(String reason) {
                    last.lost(reason);
                }
            });
        }
        partition.submit(batch);
        assertThat(last.result.join()).isEqualTo(100);
        assertThat(sums).hasSize(100).isSorted();
    }

    /** A failing reply handler must not prevent delivery of the other replies in the same frame. */
    @Test
    void isolatesFailingReplyHandler() {
        HostedPartition<Long, Long> partition = open("p");
        assertThat(submit(partition, 0).join()).isZero();
        assertThat(submitWithFailingHandler(partition).join()).isEqualTo(2);
        assertThat(submit(partition, 1).join()).isEqualTo(3);
        logs.breakLog("p", LogException.Kind.UNAVAILABLE);
        assertThat(submitWithFailingHandler(partition).join()).isEqualTo(-1);
        assertThat(submit(partition, 1).join()).isEqualTo(4);
    }

    /** Submits two increments in one batch. The first reply handler throws; the second reply is returned. */
    private static CompletableFuture<Long> submitWithFailingHandler(HostedPartition<Long, Long> partition) {
        CommandBatch<Long, Long> batch = new CommandBatch<>();
        batch.add(1L, new ReplyTo<>() {
            @Override
            public void reply(Long sum) {
                throw new IllegalStateException("simulated handler failure at sum " + sum);
            }

            @Override
            public void lost(String reason) {
                throw new IllegalStateException("simulated handler failure: " + reason);
            }
        });
        Reply second = new Reply();
        batch.add(1L, second);
        partition.submit(batch);
        return second.result;
    }

    @Test
    void distributesAndTicksPartitions() {
        for (int i = 0; i < 4; i++) {
            assertThat(submit(open("p" + i), 1).join()).isEqualTo(1);
        }
        assertThat(threads).hasSize(2);
        assertThat(host.partitions()).hasSize(4);
        machines.forEach(machine -> eventually(() -> machine.ticks() > 2));
    }

    @Test
    void backsOffIfPartitionFailsRightAfterOpening() {
        PartitionHost longBackoffHost =
                await(PartitionHost.start(vertx, 1, new HostOptions(5, 1, 60_000, 3, 1000), (name, cause) -> {}));
        try {
            HostedPartition<Long, Long> partition = open(longBackoffHost, "p");
            assertThat(submit(partition, 0).join()).isZero();
            long failedAt = 0;
            for (int failure = 0; failure < 10; failure++) {
                failedAt = System.nanoTime();
                logs.breakLog("p", LogException.Kind.UNAVAILABLE);
                submit(partition, 1).join();
                eventually(() -> submit(partition, 0).join() >= 0);
            }
            assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - failedAt))
                    .isGreaterThanOrEqualTo(256);
        } finally {
            await(longBackoffHost.close());
        }
    }

    @Test
    void reopensFailedPartitionOnRequestBeforeItsBackoffEnds() {
        long day = TimeUnit.DAYS.toMillis(1);
        PartitionHost longBackoffHost =
                await(PartitionHost.start(vertx, 1, new HostOptions(5, day, day, 3, 1000), (name, cause) -> {}));
        try {
            logs.failOpens(1);
            HostedPartition<Long, Long> partition = open(longBackoffHost, "p");
            eventually(() -> partition.failure().isPresent());
            longBackoffHost.reopenFailed();
            assertThat(submit(partition, 5).join()).isEqualTo(5);
            longBackoffHost.reopenFailed();
            assertThat(submit(partition, 1).join()).isEqualTo(6);
            assertThat(opened).hasSize(2);
        } finally {
            await(longBackoffHost.close());
        }
    }

    @Test
    void recoversStateAfterPartitionFailure() {
        HostedPartition<Long, Long> partition = open("p");
        assertThat(submit(partition, 5).join()).isEqualTo(5);
        logs.breakLog("p", LogException.Kind.UNAVAILABLE);
        logs.failOpens(3);
        assertThat(submit(partition, 1).join()).isEqualTo(-1);
        // The failed command was never persisted.
        assertThat(submit(partition, 7).join()).isEqualTo(12);
        assertThat(machines).hasSize(5);
    }

    @Test
    void reportsLocalDiskFailureOnlyIfItPreventsOpening() {
        logs.failOpens(Integer.MAX_VALUE, LogException.Kind.LOCAL);
        HostedPartition<Long, Long> partition = open("p");
        eventually(partition::mayOpenElsewhere);
        logs.failOpens(0);
        assertThat(submit(partition, 5).join()).isEqualTo(5);
        assertThat(partition.mayOpenElsewhere()).isFalse();
        logs.breakLog("p", LogException.Kind.LOCAL);
        logs.failOpens(Integer.MAX_VALUE);
        assertThat(submit(partition, 1).join()).isEqualTo(-1);
        eventually(() -> partition.state() == HostedPartition.State.OPENING);
        assertThat(partition.mayOpenElsewhere()).isFalse();
        logs.failOpens(0);
        assertThat(submit(partition, 7).join()).isEqualTo(12);
    }

    @Test
    void doesNotReopenFencedPartition() {
        HostedPartition<Long, Long> partition = open("p");
        assertThat(submit(partition, 5).join()).isEqualTo(5);
        logs.breakLog("p", LogException.Kind.FENCED);
        assertThat(submit(partition, 1).join()).isEqualTo(-1);
        assertThat(submit(partition, 1).join()).isEqualTo(-1);
        assertThat(partition.state()).isEqualTo(HostedPartition.State.FENCED);
        assertThat(partition.isActive()).isFalse();
        assertThat(fenced).containsExactly("p");
        assertThat(logs.epoch("p")).isEqualTo(1);
    }

    @Test
    void detectsLogFailureWhileIdle() {
        HostedPartition<Long, Long> partition = open("p");
        assertThat(submit(partition, 5).join()).isEqualTo(5);
        logs.failIdle("p", LogException.Kind.UNAVAILABLE);
        eventually(() -> logs.epoch("p") == 2);
        assertThat(submit(partition, 1).join()).isEqualTo(6);
        logs.failIdle("p", LogException.Kind.FENCED);
        eventually(() -> partition.state() == HostedPartition.State.FENCED);
    }

    @Test
    void boundsCommandQueue() {
        logs.failOpens(Integer.MAX_VALUE);
        HostedPartition<Long, Long> partition = open("p");
        CompletableFuture<Long> first = submit(partition, 400);
        CompletableFuture<Long> second = submit(partition, 500);
        assertThat(submit(partition, 101).join()).isEqualTo(-1);
        CompletableFuture<Long> third = submit(partition, 50);
        assertThat(submit(partition, 1).join()).isEqualTo(-1);
        assertThat(first).isNotDone();
        logs.failOpens(0);
        assertThat(first.join()).isEqualTo(400);
        assertThat(second.join()).isEqualTo(900);
        assertThat(third.join()).isEqualTo(950);
    }

    /** This must hold even if a full queue dropped the disconnect notification. */
    @Test
    void skipsQueuedCommandFromDisconnectedClient() {
        logs.failOpens(Integer.MAX_VALUE);
        HostedPartition<Long, Long> partition = open("p");
        Reply abandoned = new Reply() {
            @Override
            public boolean isAbandoned() {
                return true;
            }
        };
        partition.submit(400L, abandoned);
        CompletableFuture<Long> other = submit(partition, 500);
        logs.failOpens(0);
        assertThat(other.join()).isEqualTo(500);
        assertThat(abandoned.result.join()).isEqualTo(-1);
    }

    @Test
    void reopensClosedPartition() {
        HostedPartition<Long, Long> partition = open("p");
        assertThat(submit(partition, 5).join()).isEqualTo(5);
        await(host.close("p"));
        assertThat(submit(partition, 1).join()).isEqualTo(-1);
        assertThat(submit(open("p"), 2).join()).isEqualTo(7);
    }

    @Test
    void abandonsPartitionWithoutWaitingForWrites() {
        HostedPartition<Long, Long> partition = open("p");
        assertThat(submit(partition, 5).join()).isEqualTo(5);
        logs.holdAcks();
        CompletableFuture<Long> inFlight = submit(partition, 1);
        await(host.abandon("p", "no longer ours"));
        assertThat(inFlight.join()).isEqualTo(-1);
        assertThat(submit(partition, 1).join()).isEqualTo(-1);
        assertThat(partition.state()).isEqualTo(HostedPartition.State.CLOSED);
        logs.releaseAcks();
        assertThat(submit(open("p"), 0).join()).isBetween(5L, 6L);
    }

    @Test
    void failsQueuedCommandsWhenClosedDuringRecovery() {
        logs.failOpens(Integer.MAX_VALUE);
        HostedPartition<Long, Long> partition = open("p");
        CompletableFuture<Long> waiting = submit(partition, 1);
        await(host.close("p"));
        assertThat(waiting.join()).isEqualTo(-1);
        assertThat(partition.state()).isEqualTo(HostedPartition.State.CLOSED);
    }
}
