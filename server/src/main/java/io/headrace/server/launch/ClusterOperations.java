/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.bookkeeper.LostBookieRecovery;
import io.headrace.persistence.bookkeeper.ReplicationReport;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.health.ClusterProblems;
import io.headrace.server.health.HealthReporter;
import io.headrace.server.health.PendingMoves;
import io.headrace.server.health.Problem;
import io.headrace.verticles.cluster.ClockSkew;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.PartitionMove;
import io.headrace.verticles.cluster.PartitionNames;
import io.headrace.verticles.cluster.ReportedProblem;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Shows cluster status, moves partitions and recovers lost bookies for {@link ClusterCommands}. All methods block. */
public final class ClusterOperations {
    private static final int CONNECT_TIMEOUT_MILLIS = 10_000;
    private static final int POLL_MILLIS = 200;
    private static final int SAFETY_POLL_SECONDS = 2;
    private static final int RECENT_MOVES = 10;
    private static final long STALL_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final String zooKeeper;
    private final PrintStream out;

    /**
     * Creates the operations for one cluster.
     *
     * @param zooKeeper the ZooKeeper connection string
     */
    public ClusterOperations(String zooKeeper, PrintStream out) {
        this.zooKeeper = zooKeeper;
        this.out = out;
    }

    /**
     * Prints the live nodes with their partitions and problems, and the latest partition moves.
     *
     * @param isVerbose whether to list every partition and every recorded move
     */
    public void status(boolean isVerbose) throws InterruptedException {
        Function<List<String>, String> names = isVerbose ? PartitionNames::list : PartitionNames::summarize;
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, CONNECT_TIMEOUT_MILLIS)) {
            ClusterMetadata cluster = requireCluster(admin);
            ClusterView view = admin.view();
            out.printf("cluster %s: %d nodes%n%n", cluster.id(), view.nodes().size());
            Map<String, List<String>> owned = new TreeMap<>();
            view.owners()
                    .forEach((partition, node) -> owned.computeIfAbsent(node, key -> new ArrayList<>())
                            .add(partition));
            out.printf("%-20s %6s  %-22s %s%n", "NODE", "WEIGHT", "CONTROLLER", "PARTITIONS");
            new TreeMap<>(view.nodes())
                    .values()
                    .forEach(node -> print(node, names.apply(owned.getOrDefault(node.id(), List.of()))));
            int partitions = cluster.segmentsPartitions() + cluster.streamsPartitions();
            out.printf("%n%d of %d partitions have an owner%n", view.owners().size(), partitions);
            List<ReportedProblem> problems = ClusterProblems.collect(admin);
            long unavailable = problems.stream()
                    .filter(problem -> problem.kind().equals(Problem.Kind.PARTITION_UNAVAILABLE.label()))
                    .count();
            if (unavailable > 0) {
                out.printf(
                        "partitions not serving: %d%s%n",
                        unavailable, unavailable < HealthReporter.MAX_REPORTED_PER_KIND ? "" : " or more");
            }
            int moves = pendingMoves(cluster, view).size();
            if (moves > 0) {
                out.printf("partitions not on their assigned node: %d%n", moves);
            }
            new TreeMap<>(view.nodes()).values().forEach(this::printRejections);
            new TreeMap<>(admin.reports()).forEach(this::print);
            problems.forEach(problem -> out.printf("problem: %s: %s%n", problem.subject(), problem.message()));
            view.assignment().flappingWarnings().values().forEach(warning -> out.println("warning: " + warning));
            printMoves(view.assignment().history(), isVerbose ? Integer.MAX_VALUE : RECENT_MOVES, names);
        }
    }

    private void printMoves(List<PartitionMove> history, int limit, Function<List<String>, String> names) {
        if (!history.isEmpty()) {
            out.printf("%nlatest moves:%n");
        }
        history.stream()
                .limit(limit)
                .forEach(move -> out.printf(
                        "%s  %s -> %s  %s: %s%n",
                        Instant.ofEpochMilli(move.timeMillis()).truncatedTo(ChronoUnit.SECONDS),
                        move.from(),
                        move.to(),
                        names.apply(move.partitions()),
                        move.reason()));
        if (history.size() > limit) {
            out.printf("use --all to show all %d recorded moves%n", history.size());
        }
    }

    private void print(NodeInfo node, String partitions) {
        String weight = node.weight() == 0 ? "drain" : Integer.toString(node.weight());
        out.printf("%-20s %6s  %-22s %s%n", node.id(), weight, node.controller(), partitions);
    }

    private void printRejections(NodeInfo node) {
        if (!node.faults().isEmpty()) {
            out.printf(
                    "warning: node %s receives no partitions because of a current or recent fault: %s%n",
                    node.id(), String.join(", ", new TreeSet<>(node.faults())));
        } else if (!node.rejected().isEmpty()) {
            out.printf(
                    "warning: a disk problem prevents node %s from opening %s; check its log, repair"
                            + " the disk, then restart the node%n",
                    node.id(), String.join(" ", new TreeSet<>(node.rejected())));
        }
    }

    /**
     * Prints pending moves until every partition is on its assigned node. This method only observes; nodes move
     * partitions automatically, a few at a time.
     *
     * @return false if pending moves made no progress for a minute, or a drained node has no successor
     */
    public boolean rebalance() throws InterruptedException {
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, CONNECT_TIMEOUT_MILLIS)) {
            ClusterMetadata cluster = requireCluster(admin);
            Map<String, String> previous = Map.of();
            Set<String> printed = new HashSet<>();
            long deadline = System.nanoTime() + STALL_TIMEOUT_NANOS;
            while (true) {
                ClusterView view = admin.view();
                Map<String, String> moves = pendingMoves(cluster, view);
                if (moves.isEmpty()) {
                    return printOutcome(view);
                }
                if (!moves.equals(previous)) {
                    moves.keySet().stream()
                            .filter(printed::add)
                            .forEach(partition -> out.println(partition + ": " + moves.get(partition)));
                    out.printf("pending partition moves: %d%n", moves.size());
                    previous = moves;
                    deadline = System.nanoTime() + STALL_TIMEOUT_NANOS;
                } else if (System.nanoTime() > deadline) {
                    out.println("no progress for one minute; check the logs of the affected nodes");
                    return false;
                }
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
        }
    }

    private boolean printOutcome(ClusterView view) {
        List<String> stuck = view.nodes().values().stream()
                .filter(node -> node.weight() == 0 && view.owners().containsValue(node.id()))
                .map(NodeInfo::id)
                .sorted()
                .toList();
        out.println(
                stuck.isEmpty()
                        ? "all partitions are on their assigned nodes"
                        : "no node can take the partitions of " + String.join(", ", stuck)
                                + "; start a node, or undo a drain with headrace cluster weigh NODE 1");
        return stuck.isEmpty();
    }

    private static Map<String, String> pendingMoves(ClusterMetadata cluster, ClusterView view) {
        return PendingMoves.of(cluster.segmentsPartitions(), cluster.streamsPartitions(), view);
    }

    private ClusterMetadata requireCluster(ClusterAdmin admin) throws InterruptedException {
        return admin.metadata()
                .orElseThrow(() -> CommandException.failed("no cluster found in ZooKeeper at " + zooKeeper
                        + "; correct --zookeeper, or start a node with headrace server"));
    }

    private void print(String node, ClusterAdmin.ReportedStatus report) {
        if (ClockSkew.exceedsTolerance(report.aheadMillis())) {
            out.printf("warning: the clock of %s %s%n", node, ClockSkew.describe(report.aheadMillis()));
        }
        new TreeMap<>(report.unreachable())
                .forEach((other, reason) -> out.printf(
                        "warning: %s cannot reach %s at its advertised event bus address %s%n", node, other, reason));
    }

    /**
     * Sets the weight of a node until it restarts.
     *
     * @param weight the new weight, or 0 to drain the node
     * @throws CommandException if the node is not running
     */
    public void setWeight(String node, int weight) throws InterruptedException {
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, CONNECT_TIMEOUT_MILLIS)) {
            if (!admin.setWeight(node, weight)) {
                Set<String> nodes = new TreeSet<>(admin.view().nodes().keySet());
                throw CommandException.failed("node " + node + " not found; "
                        + (nodes.isEmpty()
                                ? "no nodes are running, start one with headrace server"
                                : "live nodes: " + String.join(", ", nodes)));
            }
            out.println(
                    weight == 0
                            ? "draining " + node + "; see headrace cluster status"
                            : "set the weight of " + node + " to " + weight);
        }
    }

    /** A check that returns the reasons against stopping machines. */
    interface ObstacleSource {
        List<String> obstacles() throws InterruptedException;
    }

    /** Prints whether a machine can stop, and any obstacles as they change. Returns false if some remain after the timeout. */
    boolean awaitSafeToStop(List<String> hosts, Duration timeout, ObstacleSource check) throws InterruptedException {
        long start = System.nanoTime();
        List<String> printed = List.of();
        while (true) {
            List<String> obstacles = check.obstacles();
            if (obstacles.isEmpty()) {
                out.println("safe to stop " + (hosts.isEmpty() ? "any one machine" : String.join(" and ", hosts)));
                return true;
            }
            if (!obstacles.equals(printed)) {
                out.println(
                        hosts.isEmpty()
                                ? "at least one machine must not stop:"
                                : "not safe to stop " + String.join(" and ", hosts) + ":");
                obstacles.forEach(obstacle -> out.println("  " + obstacle));
                out.flush();
                printed = obstacles;
            }
            if (Duration.ofNanos(System.nanoTime() - start).compareTo(timeout) >= 0) {
                return false;
            }
            TimeUnit.SECONDS.sleep(SAFETY_POLL_SECONDS);
        }
    }

    /**
     * Declares bookies lost and immediately re-replicates their ledgers.
     *
     * @param bookie a bookie ID, or empty for all bookies that are not running
     * @param logs the BookKeeper connection settings
     * @return false if a partition is still under-replicated
     * @throws CommandException if the bookie is running or is not listed as missing
     */
    boolean recover(String bookie, LogOptions logs) throws InterruptedException {
        Set<String> missing;
        boolean isRegistered;
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, CONNECT_TIMEOUT_MILLIS)) {
            isRegistered =
                    admin.bookies().stream().anyMatch(running -> running.name().equals(bookie));
            missing = new TreeSet<>(admin.missingBookies());
        }
        missing.addAll(ReplicationReport.read(logs).missing());
        if (!bookie.isEmpty() && !missing.contains(bookie)) {
            throw CommandException.failed(
                    isRegistered
                            ? bookie + " is running and has its data; to remove it permanently, stop it first"
                            : "bookie " + bookie
                                    + " is not listed as missing; run headrace doctor to list missing bookies");
        }
        for (String lost : bookie.isEmpty() ? missing : Set.of(bookie)) {
            out.println(lost + " is declared lost; restoring its replicas");
            LostBookieRecovery.recover(lost, logs);
        }
        return printReplication(ReplicationReport.read(logs));
    }

    /**
     * Prints under-replicated partitions without repairing them. Returns whether all replicas exist and are verified.
     */
    boolean checkReplication(LogOptions logs) throws InterruptedException {
        // Fails with a clear message if ZooKeeper cannot be reached.
        ClusterAdmin.connect(zooKeeper, CONNECT_TIMEOUT_MILLIS).close();
        ReplicationReport report = ReplicationReport.read(logs);
        report.verifying().forEach(bookie -> out.println(bookie + " is still verifying its ledgers"));
        return printReplication(report) && report.isHealthy();
    }

    private boolean printReplication(ReplicationReport report) {
        report.missing().forEach(bookie -> out.println(report.describe(bookie) + " holds ledgers but is not running"));
        report.awaited()
                .forEach(bookie -> out.println("recovery is waiting for " + report.describe(bookie) + ": "
                        + ReplicationReport.AWAITED_REMEDY));
        report.underReplicated()
                .forEach((partition, ledgers) -> out.printf(
                        "%s: ledgers %s are under-replicated: %s%n",
                        partition, ledgers, Problem.Kind.LEDGERS_UNDER_REPLICATED.remedy()));
        report.unrecoverable()
                .forEach((partition, ledgers) -> out.printf(
                        "%s: ledgers %s are still needed, but no running bookie has a verified replica: %s%n",
                        partition, ledgers, Problem.Kind.LEDGERS_UNRECOVERABLE.remedy()));
        boolean isComplete =
                report.underReplicated().isEmpty() && report.unrecoverable().isEmpty();
        if (isComplete) {
            out.println("all ledgers are fully replicated");
        }
        return isComplete;
    }
}
