/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the assignment after membership changes, and balances the reported load. Every node has an instance, but only
 * the one on the reachable node with the lowest ID is active. Two nodes can briefly both be active; the registry's
 * compare-and-set then accepts one update.
 *
 * <p>Confined to one event loop.
 */
public final class AssignmentCoordinator implements ClusterRegistry.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(AssignmentCoordinator.class);

    /** The minimum time between two moves of a partition because of load. */
    static final Duration COOLDOWN = Duration.ofMinutes(10);

    /** The weight of a new report in a partition's exponential moving average. */
    private static final double SMOOTHING = 0.5;

    /** The number of rounds for which a report is valid. Nodes' timers are not synchronized. */
    private static final int REPORT_ROUNDS = 2;

    /**
     * Scales the threshold to the minimum cost of a busy node's partitions, in cores. Below it, the node is busy with
     * other work, which moves cannot reduce.
     */
    private static final double MIN_PARTITION_SHARE = 0.1;

    private record Received(NodeLoad load, long round) {}

    private final String nodeId;
    private final ClusterPartitions partitions;
    private final double threshold;
    private final LongSupplier clock;
    private final Consumer<PartitionAssignment> store;
    private final Map<String, Received> reports = new HashMap<>();
    private final Map<String, Double> averages = new HashMap<>();
    private Map<String, Integer> overloadedRounds = Map.of();
    private ClusterView view = ClusterView.EMPTY;
    private long round;

    /**
     * Creates a coordinator without a view.
     *
     * @param threshold the {@link NodeLoad#utilization} above which a node may shed load; 1 disables load balancing
     * @param clock the time in epoch milliseconds
     * @param store attempts a compare-and-set on the assignment's version; success becomes visible in the view
     */
    public AssignmentCoordinator(
            String nodeId,
            ClusterPartitions partitions,
            double threshold,
            LongSupplier clock,
            Consumer<PartitionAssignment> store) {
        this.nodeId = nodeId;
        this.partitions = partitions;
        this.threshold = threshold;
        this.clock = clock;
        this.store = store;
    }

    /** Returns the ID of the node that receives load reports, or empty if this node is not a cluster member. */
    public Optional<String> activeNode() {
        return view.reachableNodes().stream()
                .map(NodeInfo::id)
                .min(Comparator.naturalOrder())
                .filter(node -> view.nodes().containsKey(nodeId));
    }

    private boolean isActive() {
        return activeNode().filter(nodeId::equals).isPresent();
    }

    @Override
    public void onViewChanged(ClusterView newView) {
        ClusterView previous = view;
        view = newView;
        if (!isActive()) {
            reports.clear();
            averages.clear();
            overloadedRounds = Map.of();
        } else if (!newView.hasSameTargets(previous)) {
            if (previous.session() == newView.session()) {
                logChanges(previous.assignment(), newView.assignment());
            }
            storeMembershipChanges();
        }
    }

    @Override
    public void onSessionLost() {
        onViewChanged(ClusterView.EMPTY);
    }

    private static void logChanges(PartitionAssignment before, PartitionAssignment after) {
        Set<PartitionMove> known = new HashSet<>(before.history());
        after.history().stream()
                .filter(move -> !known.contains(move))
                .forEach(move -> LOG.info(
                        "Moving {} from {} to {}: {}",
                        PartitionNames.summarize(move.partitions()),
                        move.from(),
                        move.to(),
                        move.reason()));
        after.flappingWarnings().forEach((node, warning) -> {
            if (!before.member(node).isFlapping()) {
                LOG.warn("Flapping detected: {}; check its log", warning);
            }
        });
    }

    /** Records a report. Ignores unknown nodes, and partitions that the node does not own. */
    public void onLoad(NodeLoad load) {
        if (isActive() && view.nodes().containsKey(load.node())) {
            reports.put(load.node(), new Received(load, round));
            load.partitions().forEach((partition, cost) -> {
                if (load.node().equals(view.owners().get(partition))) {
                    averages.merge(partition, cost, (average, latest) -> average + SMOOTHING * (latest - average));
                }
            });
        }
    }

    /** Runs one balancing round, or retries a failed update. Must be called once per reporting interval. */
    public void balance() {
        round++;
        reports.values().removeIf(report -> round - report.round > REPORT_ROUNDS);
        if (!isActive() || storeMembershipChanges()) {
            return;
        }
        long now = clock.getAsLong();
        PartitionAssignment stored = view.assignment();
        Map<String, Long> cooling = new HashMap<>(stored.balancedMillis());
        cooling.values().removeIf(millis -> Math.abs(now - millis) >= COOLDOWN.toMillis());
        LoadBalancer.Plan plan = LoadBalancer.plan(candidates(), movable(cooling.keySet()), overloadedRounds, now);
        overloadedRounds = plan.overloadedRounds();
        if (!plan.moves().isEmpty()) {
            plan.moves().forEach(move -> move.partitions().forEach(partition -> cooling.put(partition, now)));
            store.accept(new PartitionAssignment(
                            stored.version(), stored.nodes(), stored.members(), cooling, stored.history())
                    .withMoves(plan.moves()));
        }
    }

    /** Returns whether the stored assignment was outdated. */
    private boolean storeMembershipChanges() {
        PartitionAssignment adapted = AssignmentPlanner.adapt(partitions, view, clock.getAsLong());
        if (adapted.equals(view.assignment())) {
            return false;
        }
        store.accept(adapted);
        return true;
    }

    /** Counts each partition on its target node, so that moves in progress are not planned twice. */
    private List<LoadBalancer.Candidate> candidates() {
        Map<String, Map<String, Double>> loads = new HashMap<>();
        AssignmentPlanner.targets(partitions, view)
                .forEach((partition, node) -> loads.computeIfAbsent(node, id -> new HashMap<>())
                        .put(partition, averages.getOrDefault(partition, 0.0)));
        List<LoadBalancer.Candidate> candidates = new ArrayList<>();
        for (NodeInfo node : AssignmentPlanner.eligible(view)) {
            Received report = reports.get(node.id());
            if (report != null && !view.assignment().member(node.id()).isFlapping()) {
                candidates.add(
                        new LoadBalancer.Candidate(node, isBusy(report.load), loads.getOrDefault(node.id(), Map.of())));
            }
        }
        return candidates;
    }

    private boolean isBusy(NodeLoad load) {
        double cores =
                load.partitions().values().stream().mapToDouble(cost -> cost).sum();
        return load.utilization() > threshold && cores > MIN_PARTITION_SHARE * threshold;
    }

    /** Returns the segments partitions that are on their assigned node and have not moved recently. */
    private Set<String> movable(Set<String> cooling) {
        Set<String> movable = new HashSet<>(partitions.segments());
        movable.removeAll(cooling);
        movable.removeIf(partition -> view.ownerOf(partition)
                .filter(owner -> owner.id().equals(view.assignment().nodes().get(partition)))
                .isEmpty());
        return movable;
    }
}
