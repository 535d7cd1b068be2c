/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.server.cluster.Party.Kind;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Injects faults one at a time into a cluster under load, and reports each outcome. */
final class FaultRun {
    private final TestCluster cluster;
    private final Traffic traffic;
    private final Consumer<String> report;

    /**
     * @param report receives one table row per fault: its name, its duration in seconds, and the longest pauses in
     *     milliseconds
     */
    FaultRun(TestCluster cluster, Traffic traffic, Consumer<String> report) {
        this.cluster = cluster;
        this.traffic = traffic;
        this.report = report;
    }

    /** Injects one fault, repairs it, and waits for the cluster to recover. */
    void befall(Fault fault, Party victim) throws Exception {
        long begun = System.nanoTime();
        traffic.count();
        String what = fault.name().toLowerCase(Locale.ROOT).replace('_', ' ') + " " + victim.number();
        try {
            fault.begin(cluster, victim);
            fault.last(traffic);
            String pauses = traffic.pauses();
            fault.end(cluster, victim);
            traffic.awaitProgress();
            report.accept(line(what, begun, pauses));
        } catch (Exception | AssertionError e) {
            report.accept(line(what, begun, e.toString()));
            throw e;
        }
        cluster.assertAllRunning();
    }

    /** Performs a rolling restart and verifies that no operation fails more than once. */
    void restartAllNodes() throws Exception {
        long begun = System.nanoTime();
        traffic.count();
        for (Party node : Party.all(Kind.NODE).toList()) {
            cluster.process(node).terminate();
            cluster.process(node).awaitEnd();
            cluster.start(node);
            traffic.awaitProgress();
        }
        report.accept(line("rolling restart of all nodes", begun, traffic.pauses()));
        traffic.assertNothingFailedTwice();
    }

    private static String line(String what, long begun, String outcome) {
        return "| " + what + " | " + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begun) + " | " + outcome + " |";
    }
}
