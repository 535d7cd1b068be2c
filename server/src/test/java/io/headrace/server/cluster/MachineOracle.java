/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.server.health.ClusterProblems;
import io.headrace.testkit.process.TestMember;
import io.headrace.verticles.cluster.ReportedProblem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** States what a cluster must do during a machine fault, and records how long it took. */
final class MachineOracle implements AutoCloseable {
    private static final long POLL_MILLIS = 250;
    private static final int EVENTS_PER_SECOND = 400;

    private final ObservedCluster cluster;
    private final ClusterTraffic traffic;
    private final ConstantRateWriter writer;
    private final Duration limit;
    private final List<String> observations = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();
    private long startNanos = System.nanoTime();

    /** @param limit how long to wait for each condition */
    MachineOracle(ObservedCluster cluster, ClusterTraffic traffic, HeadraceClient client, Duration limit) {
        this.cluster = cluster;
        this.traffic = traffic;
        this.writer = ConstantRateWriter.start(client, "latency", 10, EVENTS_PER_SECOND);
        this.limit = limit;
    }

    /** Waits for the backlog of the previous round, and resets the observations. */
    void beginRound() throws InterruptedException {
        writer.millisUntilAllAcknowledged(System.nanoTime());
        observations.clear();
        writer.resetMaxLatency();
        startNanos = System.nanoTime();
    }

    void observe(String observation) {
        observations.add(observation);
    }

    /** Records an unmet expectation. The campaign continues, so that one run finds all of them. */
    void fail(String fault, AssertionError cause) {
        observe("FAILED: " + cause.getMessage());
        failures.add(fault + ": " + cause.getMessage());
    }

    void assertNoFailures() {
        assertThat(failures).as("unmet expectations").isEmpty();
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

    /** Records how long writes take to resume after a fault that no cluster can tolerate. */
    void awaitWritesAfterRepair() throws Exception {
        long millis = writer.millisUntilAllAcknowledged(System.nanoTime());
        observe(String.format(Locale.ROOT, "writes resumed %.1f s after the repair", millis / 1e3));
    }

    boolean hasWrittenSince(long nanos) {
        return writer.areAllAcknowledged(nanos);
    }

    /** Requires progress of events, reader groups, transactions and tables, and of all other clients. */
    void awaitProgress() throws Exception {
        awaitWrites();
        traffic.awaitProgressOfAllClients();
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
    void awaitReport(TestMember machine, String kinds) throws Exception {
        await(
                kinds + " names " + machine.host(),
                () -> problems().stream()
                        .anyMatch(problem -> problem.kind().matches(kinds)
                                && problem.message().matches(".*\\b" + machine.host() + "\\b.*")));
    }

    List<ReportedProblem> problems() {
        return cluster.query(ClusterProblems::collect);
    }

    void awaitEvacuated(TestMember machine) throws Exception {
        await(
                machine.host() + " owns no partitions",
                () -> !cluster.view().owners().containsValue(machine.host()));
        observeTime("evacuated");
    }

    @Override
    public void close() {
        writer.close();
    }
}
