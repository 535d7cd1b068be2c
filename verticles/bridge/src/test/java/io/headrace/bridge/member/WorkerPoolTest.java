/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.flow.EventFlow;
import io.headrace.client.Event;
import io.headrace.client.TruncatedException;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.formats.ProblemException;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Simulates connected workers and their pools. */
final class WorkerPoolTest {
    private static final int MAX_CALL_MILLIS = 1_500;

    private SimulatedCluster cluster = new SimulatedCluster(1);
    private final List<Worker> workers = new ArrayList<>();

    /** The offsets of the completed calls of each key. */
    private final Map<String, List<Integer>> calls = new HashMap<>();

    /** An event that crashes every worker that starts it. */
    private int poison = -1;

    private int joins;

    private void simulate(long seed, int workerCount) {
        cluster = new SimulatedCluster(seed);
        workers.clear();
        calls.clear();
        for (int i = 0; i < workerCount; i++) {
            workers.add(new Worker("w" + i, 1 + cluster.random.nextInt(8)));
        }
    }

    private void write(int count) {
        for (int i = 0; i < count; i++) {
            cluster.group.write("k" + cluster.random.nextInt(30));
        }
    }

    private Worker anyWorker() {
        return workers.get(cluster.random.nextInt(workers.size()));
    }

    private void awaitAllJobs() {
        for (int second = 0; second < 600 && !cluster.group.jobs.stream().allMatch(job -> job.isFinished); second++) {
            cluster.run(1_000);
        }
        assertThat(cluster.group.jobs).allMatch(job -> job.isFinished);
    }

    private void assertKeyOrder() {
        for (SimulatedGroup.Job job : cluster.group.jobs) {
            if (job.offset != poison) {
                assertThat(calls.get(job.key)).contains(job.offset).isSorted();
            }
        }
    }

    private void assertNothingRemainsAfterLeaving() {
        workers.forEach(Worker::stop);
        cluster.run(30_000);
        assertThat(cluster.pools).isEmpty();
        assertThat(cluster.reservations).isZero();
    }

    @Test
    @Seeded
    void processesEachEventOnceOnAllWorkersWhilePoolMoves() {
        Seeds.run(2, 100, seed -> {
            simulate(seed, 6);
            for (int step = 0; step < 20; step++) {
                write(20);
                cluster.nodes =
                        new WorkerRouter.Nodes(cluster.nodes.live(), List.of(cluster.random.nextBoolean() ? "a" : "b"));
                cluster.run(cluster.random.nextInt(4_000));
            }
            awaitAllJobs();

            assertKeyOrder();
            assertThat(calls.values().stream().flatMap(List::stream)).doesNotHaveDuplicates();
            assertThat(workers).allMatch(worker -> worker.completed > 0 && worker.errors.isEmpty());
            assertNothingRemainsAfterLeaving();
        });
    }

    @Test
    @Seeded
    void keepsKeyOrderThroughReconnectsLostMessagesAndInterruptedSessions() {
        Seeds.run(4, 300, this::runWithFaults);
    }

    /** A worker rejoins for the third time while its call is still running, so the attempt counts as a crash. */
    @Test
    void keepsKeyOrderWhenRunningCallIsCharged() {
        runWithFaults(199870194811935L);
    }

    private void runWithFaults(long seed) {
        simulate(seed, 4);
        for (int step = 0; step < 40; step++) {
            write(10);
            cluster.lossRate = 0;
            switch (cluster.random.nextInt(6)) {
                case 0 -> anyWorker().reconnect();
                case 1 -> anyWorker().crash();
                case 2 -> anyWorker().loseGateway();
                case 3 -> cluster.group.interrupt();
                default -> cluster.lossRate = 0.05;
            }
            cluster.run(cluster.random.nextInt(3_000));
        }
        cluster.lossRate = 0;
        awaitAllJobs();

        assertKeyOrder();
        assertNothingRemainsAfterLeaving();
    }

    @Test
    @Seeded
    void continuesOnAnotherNodeWithoutErrors() {
        Seeds.run(2, 100, seed -> {
            simulate(seed, 4);
            write(200);
            cluster.run(cluster.random.nextInt(5_000));
            cluster.kill("a");
            awaitAllJobs();

            assertKeyOrder();
            assertThat(workers).allMatch(worker -> worker.errors.isEmpty());
        });
    }

    @Test
    @Seeded
    void chargesOnlyEventThatCrashesWorkers() {
        Seeds.run(4, 200, seed -> {
            simulate(seed, 3);
            // Keeps the pool open, because the real member counts the crashes that end it.
            workers.add(new Worker("idle", 0));
            write(300);
            poison = cluster.random.nextInt(100);
            awaitAllJobs();

            assertKeyOrder();
            assertThat(cluster.group.jobs)
                    .allMatch(job -> job.failures == (job.offset == poison ? SimulatedCluster.POOL.maxAttempts() : 0));
        });
    }

    @Test
    void limitsUnansweredEventsOfWorker() {
        Worker greedy = new Worker("greedy", 5_000);
        greedy.isHanging = true;
        IntStream.range(0, 1_500).forEach(key -> cluster.group.write("k" + key));
        cluster.run(5_000);

        assertThat(greedy.busyKeys).hasSize(PeerMembership.MAX_PENDING_EVENTS);
    }

    @Test
    void removesOnlyWorkerThatExceedsAckTimeout() {
        Worker hanging = new Worker("hanging", 1);
        hanging.isHanging = true;
        SimulatedGroup.Job job = cluster.group.write("k");
        cluster.run(1_000);
        Worker other = new Worker("other", 1);
        awaitAllJobs();

        assertThat(hanging.errors).singleElement().asString().startsWith("408").endsWith("in time; join again");
        assertThat(other.errors).isEmpty();
        assertThat(job.failures).isZero();
    }

    @Test
    void reportsStaleAcknowledgementAndRepeatsEvent() {
        Worker worker = new Worker("w", 1);
        cluster.group.write("k");
        while (worker.busyKeys.isEmpty()) {
            cluster.run(1);
        }
        cluster.group.interrupt();
        awaitAllJobs();

        assertThat(worker.staleAnswers).isOne();
        assertThat(calls.get("k")).containsExactly(0, 0);
    }

    @Test
    void suggestsRejoinAfterTruncation() {
        Worker worker = new Worker("w", 1);
        cluster.run(1_000);
        cluster.group.fail(new TruncatedException("s/a/0.#epoch.0 was truncated", 8));
        cluster.run(100);

        assertThat(worker.errors).singleElement().asString().startsWith("410").contains("was truncated; join again");
    }

    @Test
    void givesNoEventsToWorkerWithoutPermission() {
        Worker allowed = new Worker("allowed", 1);
        cluster.run(1_000);
        Worker denied = new Worker("denied", 1);
        denied.mayRead = false;
        write(20);
        awaitAllJobs();

        assertThat(denied.errors).containsExactly("403 no access to s/a");
        assertThat(denied.completed).isZero();
        assertThat(allowed.errors).isEmpty();
    }

    @Test
    void reportsPoolThatStaysUnreachable() {
        Worker worker = new Worker("w", 1);
        cluster.lossRate = 1;
        cluster.run(31_000);

        assertThat(worker.errors).singleElement().asString().startsWith("503 node a");
    }

    @Test
    void awaitsAnswersBeforeStopping() {
        simulate(1, 4);
        write(100);
        cluster.run(2_000);
        Objects.requireNonNull(cluster.pools.get("a")).stop();
        cluster.nodes = new WorkerRouter.Nodes(cluster.nodes.live(), List.of("b"));
        awaitAllJobs();

        assertThat(calls.values().stream().flatMap(List::stream)).doesNotHaveDuplicates();
    }

    /** Behaves like the JavaScript consumer, whose calls outlast a connection and keep their keys busy. */
    private final class Worker {
        final List<String> errors = new ArrayList<>();
        Set<String> busyKeys = new HashSet<>();
        int completed;
        int staleAnswers;
        boolean isHanging;
        boolean mayRead = true;

        private final String name;
        private final int concurrency;
        private Connection connection;
        private boolean isStopped;

        Worker(String name, int concurrency) {
            this.name = name;
            this.concurrency = concurrency;
            this.connection = new Connection();
            cluster.repeat(() -> {
                if (connection.hasGateway) {
                    connection.membership.tick(cluster.nodes);
                }
            });
        }

        void stop() {
            isStopped = true;
            connection.isOpen = false;
            connection.membership.leave();
        }

        void reconnect() {
            if (connection.hasGateway) {
                connection.membership.onConnectionLost();
            }
            joinLater();
        }

        void crash() {
            busyKeys = new HashSet<>();
            reconnect();
        }

        void loseGateway() {
            connection.hasGateway = false;
            joinLater();
        }

        private void joinLater() {
            if (connection.isOpen) {
                connection.isOpen = false;
                cluster.schedule(
                        cluster.random.nextInt(5_000), () -> connection = isStopped ? connection : new Connection());
            }
        }

        private void start(Connection source, String delivery, SimulatedGroup.Job job) {
            Set<String> process = busyKeys;
            process.add(job.key);
            if (isHanging) {
                return;
            }
            cluster.schedule(20 + cluster.random.nextInt(MAX_CALL_MILLIS), () -> {
                if (process != busyKeys) {
                    return;
                }
                if (job.offset == poison) {
                    crash();
                    return;
                }
                calls.computeIfAbsent(job.key, key -> new ArrayList<>()).add(job.offset);
                completed++;
                process.remove(job.key);
                if (source.isOpen) {
                    source.membership.ack(delivery);
                    source.grantPermit();
                }
                connection.startCalls();
            });
        }

        private final class Connection implements MemberPeer {
            final PeerMembership membership;
            final Map<String, SimulatedGroup.Job> waiting = new LinkedHashMap<>();
            boolean isOpen = true;
            boolean hasGateway = true;
            private int permits = concurrency;

            @SuppressWarnings("NullAway") // No event is large.
            Connection() {
                membership = new PeerMembership(
                        "g",
                        "s/g",
                        this,
                        stream -> {
                            if (!mayRead) {
                                throw new ProblemException(403, "no access to " + stream);
                            }
                        },
                        null,
                        EventFlow.BATCH_BYTES,
                        worker -> new PoolConnection(
                                cluster,
                                new Link(),
                                SimulatedCluster.POOL,
                                BudgetOwner.ofAccount("ann"),
                                "join" + joins++,
                                name,
                                Duration.ofSeconds(60),
                                worker));
                membership.start(Duration.ofSeconds(10), permits, () -> {});
            }

            void grantPermit() {
                permits++;
                membership.permit(1);
            }

            void startCalls() {
                for (String delivery : isOpen ? List.copyOf(waiting.keySet()) : List.<String>of()) {
                    if (!busyKeys.contains(Objects.requireNonNull(waiting.get(delivery)).key)) {
                        start(this, delivery, Objects.requireNonNull(waiting.remove(delivery)));
                    }
                }
            }

            @Override
            public Outgoing encode(JsonObject message, Event<byte[]> event) {
                return new Outgoing(100, () -> {
                    assertThat(permits--).as("permits").isPositive();
                    waiting.put(message.getString("delivery"), cluster.group.jobs.get((int)
                            event.pointer().offset()));
                    startCalls();
                    return Future.future(written -> cluster.execute(written::complete));
                });
            }

            @Override
            public void recall(String id, String delivery) {
                if (waiting.remove(delivery) != null) {
                    cluster.execute(() -> {
                        membership.release(delivery);
                        grantPermit();
                    });
                }
            }

            @Override
            public void reportStale(String id) {
                staleAnswers++;
            }

            @Override
            public void sendError(String id, Throwable cause) {
                int status = ((ProblemException) cause).status();
                errors.add(status + " " + cause.getMessage());
                if (status == 503) {
                    joinLater();
                }
                isOpen = false;
            }

            @Override
            public void respond(JsonObject message) {}

            @Override
            public @Nullable Channel channel() {
                return null;
            }

            @Override
            public Future<Void> awaitQuota() {
                return Future.succeededFuture();
            }

            @Override
            public int batchBytes() {
                return EventFlow.BATCH_BYTES;
            }

            @Override
            public boolean isFull() {
                return false;
            }

            @Override
            public Runnable watchSilence(Duration timeout, Runnable onSilent) {
                return () -> {};
            }

            /** Goes silent with the gateway. */
            private final class Link implements WorkerRouter {
                @Override
                public String self() {
                    return cluster.self();
                }

                @Override
                public Nodes nodes() {
                    return cluster.nodes;
                }

                @Override
                public void send(String node, WorkerCommand command, Executor loop, Consumer<WorkerReply> handler) {
                    if (hasGateway) {
                        cluster.send(node, command, loop, handler);
                    }
                }
            }
        }
    }
}
