/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.testkit.process.TestMember;
import io.headrace.testkit.process.TestMember.Kind;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Injects faults one at a time into a cluster under load, and reports each outcome. */
final class FaultRunner {
    /** Far above the normal failover time. A longer pause means that a client or node waited for the wrong timeout. */
    private static final Duration MAX_PAUSE = Duration.ofSeconds(60);

    private final ObservedCluster cluster;
    private final ClusterTraffic traffic;
    private final Consumer<String> report;

    /**
     * @param report receives one table row per fault: its name, its duration in seconds, and the longest pauses in
     *     milliseconds
     */
    FaultRunner(ObservedCluster cluster, ClusterTraffic traffic, Consumer<String> report) {
        this.cluster = cluster;
        this.traffic = traffic;
        this.report = report;
    }

    /** Injects one fault, repairs it, and waits for the cluster to recover. */
    void inject(Fault fault, TestMember victim) throws Exception {
        long startNanos = System.nanoTime();
        traffic.resetStats();
        String description = fault.name().toLowerCase(Locale.ROOT).replace('_', ' ') + " " + victim.number();
        try {
            fault.inject(cluster, victim);
            fault.hold(traffic);
            String pauses = traffic.pauses();
            fault.repair(cluster, victim);
            traffic.awaitProgress();
            report.accept(formatRow(description, startNanos, pauses));
        } catch (Exception | AssertionError e) {
            report.accept(formatRow(description, startNanos, e.toString()));
            throw e;
        }
        traffic.assertPausesWithin(MAX_PAUSE, description);
        cluster.assertAllRunning();
    }

    /** Performs a rolling restart and verifies that no operation fails more than once. */
    void restartAllNodes() throws Exception {
        long startNanos = System.nanoTime();
        traffic.resetStats();
        for (TestMember node : cluster.members(Kind.NODE)) {
            cluster.process(node).terminate();
            cluster.process(node).awaitExit();
            cluster.start(node);
            traffic.awaitProgress();
        }
        report.accept(formatRow("rolling restart of all nodes", startNanos, traffic.pauses()));
        traffic.assertPausesWithin(MAX_PAUSE, "the rolling restart");
        traffic.assertNothingFailedTwice();
    }

    private static String formatRow(String description, long startNanos, String outcome) {
        return "| " + description + " | " + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos) + " | "
                + outcome + " |";
    }
}
