/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.headrace.verticles.cluster.PartitionAssignment.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Adapts the stored assignment to the live nodes, moving as few partitions as possible. The result depends only on the
 * view, so every node computes it independently and a failover waits for no coordinator.
 *
 * <p>Shares are proportional to weights (the D'Hondt method). Partition counts are evened out only for nodes that have
 * joined or changed their weight, so that the moves of the {@link LoadBalancer} are not undone. Ties are broken by the
 * scores of {@link Placement}, so a restarted node tends to receive the same partitions again.
 */
public final class AssignmentPlanner {
    /** The time without a failure after which a node's earlier failures are forgotten. */
    static final Duration FAILURE_MEMORY = Duration.ofMinutes(2);

    static final int FLAPPING_FAILURES = 3;

    private record Route(String from, String to, String reason) {}

    private final ClusterView view;
    private final PartitionAssignment stored;
    private final Set<String> flapping;
    private final Set<String> unreachable;
    private final Map<String, String> assigned;
    private final Map<String, String> reasons = new TreeMap<>();

    private AssignmentPlanner(ClusterPartitions partitions, ClusterView view) {
        this.view = view;
        this.stored = view.assignment();
        this.flapping = findFlapping(view);
        this.unreachable = view.unreachable();
        this.assigned = new HashMap<>(stored.nodes());
        new TypePlan(eligible(view)).assign(partitions.segments());
        new TypePlan(eligible(view)).assign(partitions.streams());
    }

    /** Returns the ID of the node that should own each partition, or an empty map if no node is eligible. */
    public static Map<String, String> targets(ClusterPartitions partitions, ClusterView view) {
        Map<String, String> assigned = new AssignmentPlanner(partitions, view).assigned;
        Map<String, String> targets = new HashMap<>();
        List<NodeInfo> nodes = eligible(view);
        if (!nodes.isEmpty()) {
            partitions.all().forEach(partition -> {
                NodeInfo preferred = Objects.requireNonNull(view.nodes().get(assigned.get(partition)));
                targets.put(
                        partition,
                        Placement.firstAccepting(partition, preferred, nodes).id());
            });
        }
        return targets;
    }

    /** Returns the assignment to store. It equals the stored one if the membership has not changed. */
    static PartitionAssignment adapt(ClusterPartitions partitions, ClusterView view, long nowMillis) {
        AssignmentPlanner planner = new AssignmentPlanner(partitions, view);
        PartitionAssignment stored = view.assignment();
        return new PartitionAssignment(
                        stored.version(),
                        planner.assigned,
                        planner.members(nowMillis),
                        stored.balancedMillis(),
                        stored.history())
                .withMoves(planner.moves(nowMillis));
    }

    /** Returns the nodes that can own partitions, sorted by ID. */
    static List<NodeInfo> eligible(ClusterView view) {
        return view.reachableNodes().stream()
                .filter(node -> node.weight() > 0)
                .sorted(Comparator.comparing(NodeInfo::id))
                .toList();
    }

    /** If most nodes fail repeatedly, the cause is shared, and the others could not carry all partitions. */
    private static Set<String> findFlapping(ClusterView view) {
        Set<String> flapping = view.nodes().keySet().stream()
                .filter(node -> view.assignment().member(node).failures() >= FLAPPING_FAILURES)
                .collect(Collectors.toSet());
        return 2 * flapping.size() <= view.nodes().size() ? flapping : Set.of();
    }

    /** Returns whether a node has yet to receive its share. */
    private boolean isGrowing(NodeInfo node) {
        Member member = stored.member(node.id());
        return node.weight() > member.weight() || member.isFlapping();
    }

    private Map<String, Member> members(long nowMillis) {
        Map<String, Member> members = new HashMap<>();
        stored.members().forEach((node, member) -> {
            int failures =
                    Math.abs(nowMillis - member.failedMillis()) < FAILURE_MEMORY.toMillis() ? member.failures() : 0;
            if (member.weight() > 0 && (!view.nodes().containsKey(node) || unreachable.contains(node))) {
                members.put(node, new Member(0, failures + 1, nowMillis, false));
            } else if (failures > 0) {
                members.put(node, new Member(0, failures, member.failedMillis(), false));
            }
        });
        view.reachableNodes().forEach(node -> {
            String id = node.id();
            Member past = members.getOrDefault(id, Member.UNKNOWN);
            boolean isFlapping = flapping.contains(id) && isGrowing(node);
            members.put(id, new Member(node.weight(), past.failures(), past.failedMillis(), isFlapping));
        });
        return members;
    }

    private List<PartitionMove> moves(long nowMillis) {
        Map<Route, List<String>> routes = new LinkedHashMap<>();
        reasons.forEach((partition, reason) -> {
            String from = stored.nodes().get(partition);
            String to = Objects.requireNonNull(assigned.get(partition));
            if (from != null && !from.equals(to)) {
                routes.computeIfAbsent(new Route(from, to, reason), route -> new ArrayList<>())
                        .add(partition);
            }
        });
        List<PartitionMove> moves = new ArrayList<>();
        routes.forEach((route, partitions) ->
                moves.add(new PartitionMove(nowMillis, partitions, route.from, route.to, route.reason)));
        return moves;
    }

    private void reassign(String partition, String node, String reason) {
        assigned.put(partition, node);
        reasons.putIfAbsent(partition, reason);
    }

    /** Assigns the partitions of one type. */
    private final class TypePlan {
        private final List<NodeInfo> nodes;
        private final Map<String, List<String>> shares = new HashMap<>();

        TypePlan(List<NodeInfo> nodes) {
            this.nodes = nodes;
            nodes.forEach(node -> shares.put(node.id(), new ArrayList<>()));
        }

        void assign(List<String> partitions) {
            if (nodes.isEmpty()) {
                return;
            }
            if (!stored.nodes().keySet().containsAll(partitions)) {
                Placement.assign(partitions, nodes)
                        .forEach((partition, node) -> reassign(
                                partition, node, "placement by hash, because the stored assignment is incomplete"));
                return;
            }
            List<String> orphans = new ArrayList<>();
            partitions.forEach(partition ->
                    shares.getOrDefault(assigned.get(partition), orphans).add(partition));
            orphans.forEach(this::adopt);
            even(node -> true, AssignmentPlanner.this::isGrowing, (from, to) -> growthReason(to));
            even(
                    node -> node.weight() < stored.member(node.id()).weight(),
                    node -> true,
                    (from, to) -> "the weight of " + from.id() + " fell to " + from.weight());
        }

        private void adopt(String partition) {
            Comparator<NodeInfo> order = Comparator.comparing((NodeInfo node) -> flapping.contains(node.id()))
                    .thenComparingDouble(node -> fill(node, 1));
            NodeInfo emptiest = Collections.min(nodes, order);
            NodeInfo receiver = Placement.highest(
                    nodes.stream()
                            .filter(node -> order.compare(node, emptiest) == 0)
                            .toList(),
                    node -> Placement.score(partition, node));
            String previous = assigned.get(partition);
            shareOf(receiver).add(partition);
            String cause = view.nodes().containsKey(previous) ? " was drained or stopped" : " left the cluster";
            reassign(partition, receiver.id(), previous + (unreachable.contains(previous) ? " is unreachable" : cause));
        }

        /** Moves partitions from the fullest donor to the emptiest receiver while that reduces the imbalance. */
        private void even(
                Predicate<NodeInfo> isDonor,
                Predicate<NodeInfo> isReceiver,
                BiFunction<NodeInfo, NodeInfo, String> reason) {
            List<NodeInfo> donors = nodes.stream().filter(isDonor).toList();
            List<NodeInfo> receivers = nodes.stream()
                    .filter(node -> isReceiver.test(node) && !flapping.contains(node.id()))
                    .toList();
            Map<String, Map<String, Double>> scores = new HashMap<>();
            while (!donors.isEmpty() && !receivers.isEmpty()) {
                NodeInfo from = Placement.highest(donors, node -> fill(node, 0));
                NodeInfo to = Placement.highest(receivers, node -> -fill(node, 1));
                if (fill(to, 1) >= fill(from, 0)) {
                    return;
                }
                Map<String, Double> cached = scores.computeIfAbsent(to.id(), id -> new HashMap<>());
                String partition = Placement.highest(
                        shareOf(from), name -> cached.computeIfAbsent(name, absent -> Placement.score(name, to)));
                shareOf(from).remove(partition);
                shareOf(to).add(partition);
                reassign(partition, to.id(), reason.apply(from, to));
            }
        }

        private String growthReason(NodeInfo node) {
            Member member = stored.member(node.id());
            if (member.isFlapping()) {
                return node.id() + " stopped flapping";
            }
            return member.weight() == 0
                    ? node.id() + " joined"
                    : "the weight of " + node.id() + " rose to " + node.weight();
        }

        /** Returns the partitions per unit of weight that a node would have with {@code added} more. */
        private double fill(NodeInfo node, int added) {
            return (double) (shareOf(node).size() + added) / node.weight();
        }

        private List<String> shareOf(NodeInfo node) {
            return Objects.requireNonNull(shares.get(node.id()));
        }
    }
}
