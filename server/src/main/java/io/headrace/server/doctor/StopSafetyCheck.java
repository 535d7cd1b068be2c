/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import io.headrace.codecs.node.Endpoint;
import io.headrace.engine.log.LogException;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.bookkeeper.ReplicationReport;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.health.Problem;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.ReportedProblem;
import io.headrace.verticles.zookeeper.ClusterException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether a cluster keeps serving, and keeps a replica of every ledger, if all processes on one machine stop.
 * Faults of that machine itself are no obstacle, because it may have to stop in order to be repaired.
 */
public final class StopSafetyCheck {
    private static final Set<String> SUSPECT_BOOKIE =
            Set.of(Problem.Kind.BOOKIE_SLOW.label(), Problem.Kind.BOOKIE_UNRESPONSIVE.label());

    /** Problems of another node that show that a handover would fail. */
    private static final Set<String> BLOCKS_HANDOVER = Set.of(
            Problem.Kind.PARTITION_UNAVAILABLE.label(),
            Problem.Kind.STORAGE_FAILS.label(),
            Problem.Kind.BOOKIES_FULL.label());

    private final ClusterSnapshot cluster;
    private final Function<String, Set<String>> resolver;
    private final Map<String, Set<String>> resolved = new HashMap<>();

    /** @param resolver returns a host name together with its addresses */
    StopSafetyCheck(ClusterSnapshot cluster, Function<String, Set<String>> resolver) {
        this.cluster = cluster;
        this.resolver = resolver;
    }

    /**
     * Returns the reasons against stopping a machine; none if it is safe. Blocks.
     *
     * @param selected the host names or addresses that stop together, or empty to check each machine of the cluster in turn
     * @throws CommandException if a host is unknown, which waiting would not change
     */
    public static List<String> run(LogOptions logs, List<String> selected) throws InterruptedException {
        return inspect(logs, check -> check.obstacles(selected));
    }

    /**
     * Returns the reasons against an update that removes some bookies at once and restarts machines one at a time. Blocks.
     *
     * @param logs the connection settings, with the ZooKeeper servers that the cluster has after the update
     * @param isRemoved tests whether the update removes the bookie on a host
     * @throws CommandException if the update resizes ZooKeeper or removes several running bookies
     */
    public static List<String> runForUpdate(LogOptions logs, Predicate<String> isRemoved) throws InterruptedException {
        return inspect(logs, check -> check.updateObstacles(isRemoved));
    }

    private static List<String> inspect(LogOptions logs, Function<StopSafetyCheck, List<String>> query)
            throws InterruptedException {
        try {
            return ClusterSnapshot.read(logs)
                    .map(cluster -> query.apply(new StopSafetyCheck(cluster, StopSafetyCheck::resolve)))
                    .orElse(List.of("no log was found in ZooKeeper at " + logs.zooKeeper()
                            + "; correct --zookeeper, or start a node"));
        } catch (ClusterException | LogException e) {
            return List.of(String.valueOf(e.getMessage()));
        }
    }

    private static Set<String> resolve(String host) {
        String name = host.toLowerCase(Locale.ROOT);
        try {
            return Stream.concat(
                            Stream.of(name),
                            Stream.of(InetAddress.getAllByName(host)).map(InetAddress::getHostAddress))
                    .collect(Collectors.toSet());
        } catch (UnknownHostException e) {
            return Set.of(name);
        }
    }

    List<String> updateObstacles(Predicate<String> isRemoved) {
        if (cluster.zooKeepers().size() != cluster.voters()) {
            throw CommandException.failed("the number of ZooKeeper servers must stay " + cluster.voters() + ", got "
                    + cluster.zooKeepers().size() + ": servers without the latest data could form a quorum");
        }
        // A stopped bookie that still holds ledgers is an obstacle for every other machine.
        List<String> stopped = cluster.replication().stopped();
        List<String> removed = cluster.bookies().entrySet().stream()
                .filter(bookie -> !stopped.contains(bookie.getKey()))
                .map(bookie -> bookie.getValue().host())
                .filter(isRemoved)
                .sorted()
                .toList();
        if (removed.size() > 1) {
            throw CommandException.failed(
                    String.join(" and ", removed)
                            + " may have the only copies of some data: remove one bookie, and then run headrace cluster recover");
        }
        return obstacles(List.of());
    }

    List<String> obstacles(List<String> selected) {
        Set<String> hosts = new TreeSet<>();
        cluster.zooKeepers().keySet().forEach(server -> hosts.add(server.host()));
        cluster.bookies().values().forEach(bookie -> hosts.add(bookie.host()));
        cluster.view().nodes().values().forEach(node -> hosts.add(node.bus().host()));
        if (cluster.zooKeepers().size() != cluster.voters()) {
            return List.of("ZooKeeper has " + cluster.voters() + " voting servers, but --zookeeper lists "
                    + cluster.zooKeepers().size() + "; list each of them once");
        }
        for (String host : selected) {
            if (hosts.stream().noneMatch(known -> isSameMachine(known, host))) {
                throw CommandException.badUsage(
                        "no process of this cluster is known on " + host + "; use one of " + String.join(", ", hosts));
            }
        }
        Set<String> obstacles = new LinkedHashSet<>();
        List<Machine> machines = selected.isEmpty()
                ? hosts.stream().map(host -> new Machine(List.of(host))).toList()
                : List.of(new Machine(selected));
        for (Machine machine : machines) {
            checkZooKeeper(machine, obstacles);
            checkBookies(machine, obstacles);
            checkNodes(machine, obstacles);
        }
        return List.copyOf(obstacles);
    }

    private boolean isSameMachine(String one, String other) {
        return !Collections.disjoint(
                resolved.computeIfAbsent(one, resolver), resolved.computeIfAbsent(other, resolver));
    }

    private void checkZooKeeper(Machine machine, Set<String> obstacles) {
        Map<Endpoint, Boolean> others = new LinkedHashMap<>(cluster.zooKeepers());
        others.keySet().removeIf(server -> machine.has(server.host()));
        int serving = Collections.frequency(others.values(), true);
        if (serving <= cluster.voters() / 2) {
            others.forEach((server, isServing) -> {
                if (!isServing) {
                    obstacles.add("the ZooKeeper server at " + server + " is not serving; start it, or check its log");
                }
            });
            obstacles.add("without " + machine + ", " + serving + " of " + cluster.voters()
                    + " ZooKeeper servers would serve, which is no quorum");
        }
    }

    private void checkBookies(Machine machine, Set<String> obstacles) {
        ReplicationReport report = cluster.replication();
        Set<String> local = cluster.bookies().entrySet().stream()
                .filter(bookie -> machine.has(bookie.getValue().host()))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
        Map<String, String> faulty = new TreeMap<>();
        problemsElsewhere(machine)
                .filter(problem -> SUSPECT_BOOKIE.contains(problem.kind()))
                .forEach(problem -> faulty.put(problem.subject(), "is slow or does not respond; see headrace doctor"));
        cluster.unreachableBookies().forEach(bookie -> faulty.put(bookie, "does not accept connections; start it"));
        report.verifying().forEach(bookie -> faulty.put(bookie, "is still verifying its ledgers"));
        report.incomplete()
                .forEach(bookie -> faulty.put(bookie, "has ledgers that it could not verify; check its log"));
        report.missing().forEach(bookie -> faulty.put(bookie, "holds ledgers but is not running; start or replace it"));
        faulty.keySet().removeAll(local);
        faulty.forEach((bookie, fault) -> obstacles.add(report.describe(bookie) + " " + fault));

        long usable = report.writable().stream()
                .filter(bookie -> !local.contains(bookie) && !faulty.containsKey(bookie))
                .count();
        if (usable < cluster.quorums().ensemble()) {
            report.stopped().stream()
                    .filter(bookie -> !local.contains(bookie) && !faulty.containsKey(bookie))
                    .forEach(bookie -> obstacles.add(report.describe(bookie) + " is not running; start or replace it"));
            obstacles.add("without " + machine + ", too few bookies would be writable: " + usable + ", but "
                    + cluster.quorums() + " requires " + cluster.quorums().ensemble());
        }
        long holders = local.stream()
                .filter(bookie -> report.writable().contains(bookie)
                        || report.readOnly().contains(bookie)
                        || report.missing().contains(bookie))
                .count();
        int ackQuorum = report.ackQuorums().stream().reduce(cluster.quorums().ack(), Math::min);
        if (holders >= ackQuorum) {
            obstacles.add("with an ack quorum of " + ackQuorum + ", all replicas of an entry may be on " + machine);
        }
    }

    private void checkNodes(Machine machine, Set<String> obstacles) {
        ClusterView view = cluster.view();
        view.nodes().values().stream()
                .filter(node -> view.unreachable().contains(node.id())
                        && !machine.has(node.bus().host()))
                .forEach(node ->
                        obstacles.add("most nodes cannot connect to node " + node.id() + "; see headrace doctor"));
        if (view.reachableNodes().stream()
                .noneMatch(node -> !machine.has(node.bus().host())
                        && node.weight() > 0
                        && node.faults().isEmpty())) {
            obstacles.add("without " + machine + ", no healthy node could own partitions");
        }
        if (view.owners().size() < cluster.partitions()) {
            obstacles.add("some partitions have no owner; wait for headrace cluster rebalance");
        }
        problemsElsewhere(machine)
                .filter(problem -> BLOCKS_HANDOVER.contains(problem.kind()))
                .forEach(problem -> obstacles.add(
                        "another node has the problem " + problem.kind() + "; headrace doctor shows the details"));
    }

    private Stream<ReportedProblem> problemsElsewhere(Machine machine) {
        return cluster.view().nodes().values().stream()
                .filter(node -> !machine.has(node.bus().host()))
                .flatMap(node -> cluster.problems().getOrDefault(node.id(), List.of()).stream());
    }

    /** The hosts that stop together. */
    private final class Machine {
        private final List<String> names;

        Machine(List<String> names) {
            this.names = names;
        }

        boolean has(String host) {
            return names.stream().anyMatch(name -> isSameMachine(name, host));
        }

        @Override
        public String toString() {
            return String.join(" and ", names);
        }
    }
}
