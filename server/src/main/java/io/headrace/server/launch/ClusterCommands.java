/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.bookkeeper.LostBookie;
import io.headrace.persistence.bookkeeper.ReplicationReport;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.health.Problem;
import io.headrace.server.node.ClusterProblems;
import io.headrace.server.node.Moves;
import io.headrace.verticles.cluster.Clocks;
import io.headrace.verticles.cluster.ClusterFacts;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.ReportedProblem;
import io.headrace.verticles.cluster.Role;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** {@code headrace cluster ...}: shows a cluster, moves partitions, and recovers lost bookies. Blocks. */
public final class ClusterCommands {
    private static final int MILLIS = 10_000;
    private static final int POLL_MILLIS = 200;
    private static final long STUCK_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final String zooKeeper;
    private final PrintStream out;

    /**
     * Commands for one cluster.
     *
     * @param zooKeeper servers of its ZooKeeper ensemble
     */
    public ClusterCommands(String zooKeeper, PrintStream out) {
        this.zooKeeper = zooKeeper;
        this.out = out;
    }

    /** Prints the live nodes, the partitions of each, and their problems. */
    public void status() throws InterruptedException {
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, MILLIS)) {
            ClusterFacts facts = facts(admin);
            ClusterView view = admin.view();
            out.printf("cluster %s: %d nodes%n%n", facts.id(), view.nodes().size());
            Map<String, List<String>> owned = new TreeMap<>();
            view.owners().forEach((partition, node) -> owned.computeIfAbsent(node, key -> new ArrayList<>())
                    .add(partition));
            out.printf("%-20s %-26s %6s  %-22s %s%n", "NODE", "ROLES", "WEIGHT", "CONTROLLER", "PARTITIONS");
            new TreeMap<>(view.nodes()).values().forEach(node -> print(node, owned.getOrDefault(node.id(), List.of())));
            int partitions = facts.segmentsPartitions() + facts.streamsPartitions();
            out.printf("%n%d of %d partitions have an owner%n", view.owners().size(), partitions);
            List<ReportedProblem> problems = ClusterProblems.collect(admin);
            long unavailable = problems.stream()
                    .filter(problem -> problem.kind().equals(Problem.Kind.PARTITION_UNAVAILABLE.label()))
                    .count();
            if (unavailable > 0) {
                out.printf("%d of them not serving%n", unavailable);
            }
            int moves = misplaced(facts, view).size();
            if (moves > 0) {
                out.printf("%d of them are not where they should be%n", moves);
            }
            new TreeMap<>(view.nodes()).values().forEach(this::printRefused);
            new TreeMap<>(admin.reports()).forEach(this::print);
            problems.forEach(problem -> out.printf("problem: %s: %s%n", problem.subject(), problem.message()));
        }
    }

    private void print(NodeInfo node, List<String> partitions) {
        String roles = node.roles().stream().sorted().map(Role::text).collect(Collectors.joining(","));
        String weight = node.weight() == 0 ? "drain" : Integer.toString(node.weight());
        out.printf(
                "%-20s %-26s %6s  %-22s %s%n",
                node.id(),
                roles,
                weight,
                node.controller(),
                partitions.stream().sorted().collect(Collectors.joining(" ")));
    }

    private void printRefused(NodeInfo node) {
        if (!node.refused().isEmpty()) {
            out.printf(
                    "warning: the disk of %s keeps it from opening %s: its log says why. Repair the disk, then restart"
                            + " the node%n",
                    node.id(), String.join(" ", new TreeSet<>(node.refused())));
        }
    }

    /**
     * Prints the moves of partitions until each is on the node that placement assigns it to. This only watches: nodes move
     * partitions by themselves, a few at a time.
     *
     * @return false if nothing has moved for a while and something should have
     */
    public boolean rebalance() throws InterruptedException {
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, MILLIS)) {
            ClusterFacts facts = facts(admin);
            Map<String, String> before = Map.of();
            long deadline = System.nanoTime() + STUCK_NANOS;
            while (true) {
                Map<String, String> moves = misplaced(facts, admin.view());
                if (moves.isEmpty()) {
                    out.println("every partition is where it should be");
                    return true;
                }
                if (!moves.equals(before)) {
                    moves.forEach((partition, move) -> out.println(partition + ": " + move));
                    out.printf("%d to move%n", moves.size());
                    before = moves;
                    deadline = System.nanoTime() + STUCK_NANOS;
                } else if (System.nanoTime() > deadline) {
                    out.println("nothing has moved for a minute: the logs of those nodes say why");
                    return false;
                }
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
        }
    }

    private static Map<String, String> misplaced(ClusterFacts facts, ClusterView view) {
        return Moves.of(facts.segmentsPartitions(), facts.streamsPartitions(), view);
    }

    private ClusterFacts facts(ClusterAdmin admin) throws InterruptedException {
        return admin.facts()
                .orElseThrow(() -> CommandException.failed("no node has ever started with the ZooKeeper at " + zooKeeper
                        + ": correct --zookeeper, or start a node with headrace server"));
    }

    private void print(String node, ClusterAdmin.Noticed noticed) {
        if (Clocks.differ(noticed.aheadMillis())) {
            out.printf("warning: the clock of %s %s%n", node, Clocks.difference(noticed.aheadMillis()));
        }
        new TreeMap<>(noticed.unreachable())
                .forEach((other, reason) -> out.printf(
                        "warning: %s cannot reach %s at the address that it advertises for its event bus, %s%n",
                        node, other, reason));
    }

    /**
     * Changes the weight of a node until it is restarted.
     *
     * @param weight 0 to move all its partitions away
     * @throws CommandException if there is no such node
     */
    public void weigh(String node, int weight) throws InterruptedException {
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, MILLIS)) {
            if (!admin.weigh(node, weight)) {
                Set<String> nodes = new TreeSet<>(admin.view().nodes().keySet());
                throw CommandException.failed("there is no node " + node + " at present; "
                        + (nodes.isEmpty()
                                ? "none runs: start one with headrace server"
                                : "there are: " + String.join(", ", nodes)));
            }
            out.println(
                    weight == 0
                            ? node + " gives away its partitions; see headrace cluster status"
                            : node + " weighs " + weight + " now");
        }
    }

    /**
     * Declares bookies lost and restores their replicas at once.
     *
     * @param bookie the id of a bookie; empty for all that are not running
     * @param logs how to reach bookies, and where they are
     * @return false if a partition still lacks replicas
     * @throws CommandException if that bookie is running, or is not missing
     */
    boolean recover(String bookie, LogOptions logs) throws InterruptedException {
        Set<String> missing;
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, MILLIS)) {
            if (admin.bookies().stream().anyMatch(there -> there.name().equals(bookie))) {
                throw CommandException.failed(
                        bookie + " is running and has its data; to remove it permanently, stop it first");
            }
            missing = new TreeSet<>(admin.missingBookies());
        }
        missing.addAll(ReplicationReport.read(logs).missing());
        if (!bookie.isEmpty() && !missing.contains(bookie)) {
            throw CommandException.failed("no bookie " + bookie + " is missing; headrace doctor names those that are");
        }
        for (String lost : bookie.isEmpty() ? missing : Set.of(bookie)) {
            out.println(lost + " is no longer expected back; restoring its replicas");
            LostBookie.recover(lost, logs);
        }
        return printReplication(ReplicationReport.read(logs));
    }

    /** Prints the partitions that lack replicas, and changes nothing. Returns whether all replicas exist and are verified. */
    boolean checkReplication(LogOptions logs) throws InterruptedException {
        // Fails with a clear message if ZooKeeper cannot be reached.
        ClusterAdmin.connect(zooKeeper, MILLIS).close();
        ReplicationReport report = ReplicationReport.read(logs);
        report.verifying().forEach(bookie -> out.println(bookie + " is still verifying its ledgers"));
        return printReplication(report) && report.isHealthy();
    }

    private boolean printReplication(ReplicationReport report) {
        report.missing().forEach(bookie -> out.println(bookie + " holds ledgers but is not running"));
        report.underReplicated()
                .forEach((partition, ledgers) -> out.printf(
                        "%s: ledgers %s lack a replica: %s%n",
                        partition, ledgers, Problem.Kind.LEDGERS_UNDER_REPLICATED.remedy()));
        report.unrecoverable()
                .forEach((partition, ledgers) -> out.printf(
                        "%s: ledgers %s are still needed, but no running bookie has a verified replica: %s%n",
                        partition, ledgers, Problem.Kind.LEDGERS_UNRECOVERABLE.remedy()));
        boolean isComplete =
                report.underReplicated().isEmpty() && report.unrecoverable().isEmpty();
        if (isComplete) {
            out.println("no ledger lacks a replica");
        }
        return isComplete;
    }
}
