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
final class ClusterFigures {
    private static final int ROUNDS = 3;
    private static final int EVENT_BYTES = 100;
    private static final int EVENTS_PER_SECOND = 2_000;
    private static final long CALM_SECONDS = 5;
    private static final long LOG_BYTES = 1L << 30;

    private ClusterFigures() {}

    /**
     * Runs all measurements.
     *
     * @param arguments the data directory
     */
    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[0]);
        moves(Files.createDirectory(directory.resolve("moves")));
        takesOver(Files.createDirectory(directory.resolve("log")));
        System.exit(0);
    }

    /** Measures the effect of adding a third node, and of killing and draining nodes. */
    private static void moves(Path directory) throws Exception {
        try (TestCluster cluster = TestCluster.start(directory, Network.direct(), List.of(), 2);
                HeadraceClient client = cluster.connect();
                SteadyWriting writing = SteadyWriting.begin(client, "steady", EVENT_BYTES, EVENTS_PER_SECOND)) {
            calm(writing);
            row("steady state: maximum write latency", "%d ms", writing.longestWaitMillis());

            Party third = Party.node(2);
            cluster.begin(third);
            cluster.awaitServing(third);
            long known = System.nanoTime();
            cluster.awaitView("partitions are balanced", view -> isEven(view, Party.OF_A_KIND));
            row("third node joins: time to rebalance", "%d ms", millisSince(known));
            writing.millisUntilAllAcknowledged(System.nanoTime());
            row("third node joins: maximum write latency", "%d ms", writing.longestWaitMillis());

            List<Long> killed = new ArrayList<>();
            for (int round = 0; round < ROUNDS; round++) {
                killed.add(killOne(cluster, writing, Party.node(round)));
            }
            row("kill -9 of a node: time until writes resume on all segments", "%s ms", text(killed));

            List<Long> waits = new ArrayList<>();
            for (int round = 0; round < ROUNDS; round++) {
                waits.add(drainOne(cluster, writing, Party.node(round)));
            }
            row("node drain: maximum write latency", "%s ms", text(waits));
        }
    }

    /** Measures failover with a large log. */
    private static void takesOver(Path directory) throws Exception {
        List<String> everythingStaysInTheLog = List.of("--tier2-delay", "1h", "--tier2-lag-mib", "16384");
        try (TestCluster cluster =
                        TestCluster.start(directory, Network.direct(), everythingStaysInTheLog, Party.OF_A_KIND);
                HeadraceClient client = cluster.connect();
                SteadyWriting writing = SteadyWriting.begin(client, "long", EVENT_BYTES, EVENTS_PER_SECOND)) {
            List<Long> killed = new ArrayList<>();
            for (int round = 0; round < ROUNDS; round++) {
                long begun = System.nanoTime();
                writing.fill(client, LOG_BYTES);
                if (round == 0) {
                    row("time to write 1 GiB", "%d ms", millisSince(begun));
                }
                calm(writing);
                killed.add(killOne(cluster, writing, Party.node(round)));
            }
            row(
                    "kill -9 of a node with the last 1 GiB still in the log: time until writes resume",
                    "%s ms",
                    text(killed));
        }
    }

    private static long killOne(TestCluster cluster, SteadyWriting writing, Party node) throws Exception {
        calm(writing);
        cluster.process(node).kill();
        long millis = writing.millisUntilAllAcknowledged(System.nanoTime());
        cluster.start(node);
        cluster.awaitView("partitions are balanced after the restart", view -> isEven(view, Party.OF_A_KIND));
        return millis;
    }

    private static long drainOne(TestCluster cluster, SteadyWriting writing, Party node) throws Exception {
        calm(writing);
        cluster.command("drain", node.host());
        cluster.awaitView("the node is drained", view -> !view.owners().containsValue(node.host()) && isEven(view, 2));
        writing.millisUntilAllAcknowledged(System.nanoTime());
        long longest = writing.longestWaitMillis();
        cluster.command("weigh", node.host(), "1");
        cluster.awaitView("partitions are balanced after the drain", view -> isEven(view, Party.OF_A_KIND));
        return longest;
    }

    /** Waits for writes to catch up, resets the maximum latency, and runs undisturbed for a few seconds. */
    private static void calm(SteadyWriting writing) throws InterruptedException {
        writing.millisUntilAllAcknowledged(System.nanoTime());
        writing.forgetWaits();
        TimeUnit.SECONDS.sleep(CALM_SECONDS);
    }

    /** Returns whether every partition has an owner and exactly {@code nodes} nodes own segments partitions. */
    private static boolean isEven(ClusterView view, int nodes) {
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

    private static String text(List<Long> millis) {
        List<Long> sorted = new ArrayList<>(millis);
        Collections.sort(sorted, Comparator.naturalOrder());
        return sorted.stream().map(String::valueOf).collect(Collectors.joining(", "));
    }

    private static void row(String what, String format, Object... values) {
        System.out.println("| " + what + " | " + String.format(Locale.ROOT, format, values) + " |");
    }
}
