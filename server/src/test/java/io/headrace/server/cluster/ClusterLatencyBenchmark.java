/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.client.HeadraceClient;
import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ClusterNetwork;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.TestMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Measures write latency while nodes crash, drain and join. Run by {@code benchmarks/run failover}; prints Markdown table
 * rows.
 */
final class ClusterLatencyBenchmark {
    /** The number of event loops follows the machine, as in production. */
    private static final ClusterSpec SPEC = ClusterSpec.defaults().with("event-loops", "");

    private static final int ROUNDS = 3;
    private static final int MAX_MACHINES = 6;
    private static final int EVENT_BYTES = 100;
    private static final int EVENTS_PER_SECOND = 2_000;
    private static final long SETTLE_SECONDS = 5;
    private static final long LOG_BYTES = 1L << 30;

    private ClusterLatencyBenchmark() {}

    /**
     * Runs all measurements.
     *
     * @param arguments the data directory
     */
    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[0]);
        measureMembershipChanges(Files.createDirectory(directory.resolve("moves")));
        measureLargeLogFailover(Files.createDirectory(directory.resolve("log")));
        System.exit(0);
    }

    /** Measures the effect of killing and draining each of three nodes, and then of adding three more. */
    private static void measureMembershipChanges(Path directory) throws Exception {
        try (ObservedCluster cluster = ObservedCluster.start(
                        directory, ClusterNetwork.LOOPBACK, ClusterSetup.of(SPEC, MAX_MACHINES), 3);
                HeadraceClient client = cluster.connect();
                ConstantRateWriter writer =
                        ConstantRateWriter.start(client, "steady", EVENT_BYTES, EVENTS_PER_SECOND)) {
            cluster.awaitBalanced(3);
            settle(writer);
            settle(writer);
            printRow("Maximum write latency in steady state", "%d ms", writer.maxLatencyMillis());

            for (String mode : List.of("follower", "leader")) {
                List<Long> failoverMillis = new ArrayList<>();
                for (int round = 0; round < ROUNDS; round++) {
                    TestMember victim = cluster.members(TestMember.Kind.ZOOKEEPER).stream()
                            .filter(server -> cluster.modeOf(server).equals(Optional.of(mode)))
                            .findFirst()
                            .orElseThrow();
                    failoverMillis.add(killOne(cluster, writer, cluster.layout().processOf(victim)));
                }
                printRow(
                        "Time until writes resume on all segments after kill -9 of a process with a ZooKeeper " + mode,
                        "%s ms",
                        formatSorted(failoverMillis));
            }

            List<Long> latencies = new ArrayList<>();
            for (int round = 0; round < ROUNDS; round++) {
                latencies.add(drainOne(cluster, writer, TestMember.node(round)));
            }
            printRow("Maximum write latency while a node is drained", "%s ms", formatSorted(latencies));
            measureGrowth(cluster, writer);
        }
    }

    private static void measureGrowth(ObservedCluster cluster, ConstantRateWriter writer) throws Exception {
        List<Long> durations = new ArrayList<>();
        List<Long> latencies = new ArrayList<>();
        for (int node = ClusterLayout.MEMBERS; node < MAX_MACHINES; node++) {
            settle(writer);
            long startNanos = System.nanoTime();
            cluster.start(TestMember.node(node));
            cluster.awaitBalanced(node + 1);
            durations.add(millisSince(startNanos));
            writer.millisUntilAllAcknowledged(System.nanoTime());
            latencies.add(writer.maxLatencyMillis());
        }
        printRow("Time from starting a 4th, 5th or 6th node until it owns its share", "%s ms", formatSorted(durations));
        printRow("Maximum write latency while a 4th, 5th or 6th node joins", "%s ms", formatSorted(latencies));
    }

    /** Measures failover with a large log. */
    private static void measureLargeLogFailover(Path directory) throws Exception {
        ClusterSpec delayedTiering =
                SPEC.withPartitions(4, 1).with("tier2-delay", "1h").with("tier2-lag-mib", "16384");
        try (ObservedCluster cluster = ObservedCluster.start(
                        directory, ClusterNetwork.LOOPBACK, ClusterSetup.of(delayedTiering, ClusterLayout.MEMBERS));
                HeadraceClient client = cluster.connect();
                ConstantRateWriter writer = ConstantRateWriter.start(client, "long", EVENT_BYTES, EVENTS_PER_SECOND)) {
            List<Long> failoverMillis = new ArrayList<>();
            for (int round = 0; round < ROUNDS; round++) {
                long startNanos = System.nanoTime();
                writer.fill(client, LOG_BYTES);
                if (round == 0) {
                    printRow("Time to write 1 GiB", "%d ms", millisSince(startNanos));
                }
                settle(writer);
                failoverMillis.add(killOne(cluster, writer, TestMember.node(round)));
            }
            printRow(
                    "Time until writes resume after a node is killed with the last 1 GiB still in the log",
                    "%s ms",
                    formatSorted(failoverMillis));
        }
    }

    private static long killOne(ObservedCluster cluster, ConstantRateWriter writer, TestMember node) throws Exception {
        settle(writer);
        cluster.process(node).kill();
        long millis = writer.millisUntilAllAcknowledged(System.nanoTime());
        cluster.start(node);
        cluster.awaitBalanced(ClusterLayout.MEMBERS);
        return millis;
    }

    private static long drainOne(ObservedCluster cluster, ConstantRateWriter writer, TestMember node) throws Exception {
        settle(writer);
        cluster.command("drain", node.host());
        cluster.awaitBalanced(2);
        writer.millisUntilAllAcknowledged(System.nanoTime());
        long maxLatency = writer.maxLatencyMillis();
        cluster.command("weigh", node.host(), "1");
        cluster.awaitBalanced(ClusterLayout.MEMBERS);
        return maxLatency;
    }

    /** Waits for writes to catch up, resets the maximum latency, and runs undisturbed for a few seconds. */
    private static void settle(ConstantRateWriter writer) throws InterruptedException {
        writer.millisUntilAllAcknowledged(System.nanoTime());
        writer.resetMaxLatency();
        TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
    }

    private static long millisSince(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }

    private static String formatSorted(List<Long> millis) {
        List<Long> sorted = new ArrayList<>(millis);
        Collections.sort(sorted, Comparator.naturalOrder());
        return sorted.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }

    private static void printRow(String label, String format, Object... values) {
        System.out.println("| " + label + " | " + String.format(Locale.ROOT, format, values) + " |");
    }
}
