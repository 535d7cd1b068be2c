/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.health.ClusterProblems;
import io.headrace.server.health.PendingMoves;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.ReportedProblem;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** States what a cluster must do during a machine fault, and records how long it took. */
final class MachineOracle {
    private static final long POLL_MILLIS = 250;

    private final MachineCluster cluster;
    private final ClusterTraffic traffic;
    private final ConstantRateWriter writer;
    private final Duration limit;
    private final List<String> observations = new ArrayList<>();
    private long startNanos = System.nanoTime();

    /** @param limit how long to wait for each condition */
    MachineOracle(MachineCluster cluster, ClusterTraffic traffic, ConstantRateWriter writer, Duration limit) {
        this.cluster = cluster;
        this.traffic = traffic;
        this.writer = writer;
        this.limit = limit;
    }

    void beginRound() {
        observations.clear();
        writer.resetMaxLatency();
        startNanos = System.nanoTime();
    }

    void observe(String observation) {
        observations.add(observation);
    }

    String observations() {
        return String.join("; ", observations);
    }

    private void observeTime(String event) {
        observe(String.format(Locale.ROOT, "%s after %.1f s", event, (System.nanoTime() - startNanos) / 1e9));
    }

    /** Polls slowly, because most conditions query the cluster. */
    void await(Object description, Callable<Boolean> condition) throws Exception {
        for (long start = System.nanoTime(); !condition.call(); TimeUnit.MILLISECONDS.sleep(POLL_MILLIS)) {
            assertThat(System.nanoTime() - start < limit.toNanos())
                    .withFailMessage("not within %d s: %s", limit.toSeconds(), description)
                    .isTrue();
        }
    }

    /** Requires an acknowledgement for a new event of every key. */
    void awaitAllKeys() throws Exception {
        long now = System.nanoTime();
        await("all keys accept writes", () -> writer.areAllAcknowledged(now));
    }

    /** Also records the longest write of this round. */
    void awaitWrites() throws Exception {
        awaitAllKeys();
        observe(String.format(Locale.ROOT, "longest write %.1f s", writer.maxLatencyMillis() / 1e3));
    }

    boolean hasWrittenSince(long nanos) {
        return writer.areAllAcknowledged(nanos);
    }

    /** Requires progress of events, reader groups, transactions and tables. */
    void awaitProgress() throws Exception {
        awaitWrites();
        traffic.awaitProgress();
    }

    /** Requires that no key waits for a disk with the given delay. */
    void awaitLatencyBelow(Duration delay) throws Exception {
        await("writes avoid the slow disk", () -> {
            writer.resetMaxLatency();
            writer.millisUntilAllAcknowledged(System.nanoTime());
            return writer.maxLatencyMillis() < delay.toMillis() / 2;
        });
        observeTime("normal latency");
    }

    /** Requires a problem that names the machine, in the list that {@code doctor} and {@code cluster status} print. */
    void awaitReport(Machine machine, String kinds) throws Exception {
        await(kinds + " names " + machine.name(), () -> problems().stream()
                .anyMatch(problem -> problem.kind().matches(kinds)
                        && problem.message().matches(".*\\b" + machine.name() + "\\b.*")));
    }

    List<ReportedProblem> problems() {
        return cluster.query(ClusterProblems::collect);
    }

    ClusterView view() {
        return cluster.query(ClusterAdmin::view);
    }

    void awaitEvacuated(Machine machine) throws Exception {
        await(machine.name() + " owns no partitions", () -> !view().owners().containsValue(machine.name()));
        observeTime("evacuated");
    }

    /** Waits until the cluster has no problem and no pending move. No process may have exited by itself. */
    void awaitHealed() throws Exception {
        ClusterMetadata layout = cluster.query(ClusterAdmin::metadata).orElseThrow();
        List<Object> remaining = new ArrayList<>();
        eventually(remaining, () -> {
            TimeUnit.MILLISECONDS.sleep(2 * POLL_MILLIS);
            ClusterView view = view();
            remaining.clear();
            remaining.addAll(problems());
            remaining.addAll(PendingMoves.of(layout.segmentsPartitions(), layout.streamsPartitions(), view)
                    .entrySet());
            remaining.addAll(cluster.query(ClusterAdmin::missingBookies));
            for (Machine machine : cluster.machines()) {
                assertThat(machine.process().isAlive())
                        .as("%s is running", machine.name())
                        .isTrue();
                NodeInfo node = view.nodes().get(machine.name());
                if (node == null
                        || !node.faults().isEmpty()
                        || (remaining.isEmpty()
                                && MachineCluster.hasZooKeeper(machine)
                                && cluster.zooKeeperStatus(machine, "Mode").isEmpty())) {
                    remaining.add(machine.name());
                }
            }
            return remaining.isEmpty();
        });
        writer.millisUntilAllAcknowledged(System.nanoTime());
    }
}
