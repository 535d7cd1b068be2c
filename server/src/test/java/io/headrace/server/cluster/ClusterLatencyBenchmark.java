/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.client.HeadraceClient;
import io.headrace.verticles.cluster.ClusterView;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Measures write latency while nodes crash, drain and join. Run by {@code benchmarks/cluster}; prints Markdown table
 * rows.
 */
final class ClusterLatencyBenchmark {
    private static final int ROUNDS = 3;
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

    /** Measures the effect of adding a third node, and of killing and draining nodes. */
    private static void measureMembershipChanges(Path directory) throws Exception {
        try (TestCluster cluster = TestCluster.start(directory, TestClusterNetwork.direct(), List.of(), 2);
                HeadraceClient client = cluster.connect();
                ConstantRateWriter writer =
                        ConstantRateWriter.start(client, "steady", EVENT_BYTES, EVENTS_PER_SECOND)) {
            settle(writer);
            printRow("Maximum write latency in steady state", "%d ms", writer.maxLatencyMillis());

            TestMember third = TestMember.node(2);
            cluster.launch(third);
            cluster.awaitServing(third);
            long joinedNanos = System.nanoTime();
            cluster.awaitView("partitions are balanced", view -> isBalanced(view, TestMember.COUNT_PER_KIND));
            printRow("Time to rebalance after a third node joins", "%d ms", millisSince(joinedNanos));
            writer.millisUntilAllAcknowledged(System.nanoTime());
            printRow("Maximum write latency while a third node joins", "%d ms", writer.maxLatencyMillis());

            List<Long> failoverMillis = new ArrayList<>();
            for (int round = 0; round < ROUNDS; round++) {
                failoverMillis.add(killOne(cluster, writer, TestMember.node(round)));
            }
            printRow(
                    "Time until writes resume on all segments after a node is killed (kill -9)",
                    "%s ms",
                    formatSorted(failoverMillis));

            List<Long> latencies = new ArrayList<>();
            for (int round = 0; round < ROUNDS; round++) {
                latencies.add(drainOne(cluster, writer, TestMember.node(round)));
            }
            printRow("Maximum write latency while a node is drained", "%s ms", formatSorted(latencies));
        }
    }

    /** Measures failover with a large log. */
    private static void measureLargeLogFailover(Path directory) throws Exception {
        List<String> delayedTiering = List.of("--tier2-delay", "1h", "--tier2-lag-mib", "16384");
        try (TestCluster cluster = TestCluster.start(
                        directory, TestClusterNetwork.direct(), delayedTiering, TestMember.COUNT_PER_KIND);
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

    private static long killOne(TestCluster cluster, ConstantRateWriter writer, TestMember node) throws Exception {
        settle(writer);
        cluster.process(node).kill();
        long millis = writer.millisUntilAllAcknowledged(System.nanoTime());
        cluster.start(node);
        cluster.awaitView(
                "partitions are balanced after the restart", view -> isBalanced(view, TestMember.COUNT_PER_KIND));
        return millis;
    }

    private static long drainOne(TestCluster cluster, ConstantRateWriter writer, TestMember node) throws Exception {
        settle(writer);
        cluster.command("drain", node.host());
        cluster.awaitView(
                "the node is drained", view -> !view.owners().containsValue(node.host()) && isBalanced(view, 2));
        writer.millisUntilAllAcknowledged(System.nanoTime());
        long maxLatency = writer.maxLatencyMillis();
        cluster.command("weigh", node.host(), "1");
        cluster.awaitView(
                "partitions are balanced after the drain", view -> isBalanced(view, TestMember.COUNT_PER_KIND));
        return maxLatency;
    }

    /** Waits for writes to catch up, resets the maximum latency, and runs undisturbed for a few seconds. */
    private static void settle(ConstantRateWriter writer) throws InterruptedException {
        writer.millisUntilAllAcknowledged(System.nanoTime());
        writer.resetMaxLatency();
        TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
    }

    /** Returns whether every partition has an owner and exactly {@code nodes} nodes own segments partitions. */
    private static boolean isBalanced(ClusterView view, int nodes) {
        // Four segments partitions and one streams partition.
        return view.owners().size() == 5
                && view.owners().entrySet().stream()
                                .filter(owned -> owned.getKey().startsWith("segments"))
                                .map(owned -> owned.getValue())
                                .distinct()
                                .count()
                        == nodes;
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
