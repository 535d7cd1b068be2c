/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.headrace.verticles.host.FeatureLevel;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A possibly stale snapshot of the live nodes and partition owners in a cluster.
 *
 * @param session the number of the registry session that produced this view, starting at 1
 * @param nodes the live nodes, by ID
 * @param owners the owner node IDs, by partition; a partition is absent during failover
 * @param incarnations by node ID, a number that changes whenever the node registers in a new session
 * @param assignment the stored assignment, which may predate the latest membership change
 */
public record ClusterView(
        long session,
        Map<String, NodeInfo> nodes,
        Map<String, String> owners,
        Map<String, Long> incarnations,
        PartitionAssignment assignment) {
    public static final ClusterView EMPTY = new ClusterView(0, Map.of(), Map.of());

    public ClusterView {
        nodes = Map.copyOf(nodes);
        owners = Map.copyOf(owners);
        incarnations = Map.copyOf(incarnations);
    }

    /** Creates a view without incarnations or a stored assignment. */
    public ClusterView(long session, Map<String, NodeInfo> nodes, Map<String, String> owners) {
        this(session, nodes, owners, Map.of(), PartitionAssignment.NONE);
    }

    /** Returns the highest level that all live nodes understand, or {@link FeatureLevel#NONE} if no node is known. */
    public FeatureLevel featureLevel() {
        return nodes.values().stream()
                .map(NodeInfo::featureLevel)
                .min(Comparator.comparingInt(FeatureLevel::number))
                .orElse(FeatureLevel.NONE);
    }

    /**
     * Returns the cluster's verdict: the IDs of the live nodes that a majority of all nodes cannot connect to. They own no
     * partitions. One broken link therefore affects no node, and a minority never removes the majority.
     * Nodes of version 0.4.0 would ignore the verdict, so there is none until they are upgraded.
     */
    public Set<String> unreachable() {
        Map<String, Integer> votes = new HashMap<>();
        nodes.values().stream()
                .flatMap(observer -> observer.unreachable().stream())
                .filter(nodes::containsKey)
                .forEach(node -> votes.merge(node, 1, Integer::sum));
        votes.values().removeIf(count -> 2 * count <= nodes.size());
        return !votes.isEmpty()
                        && 2 * votes.size() < nodes.size()
                        && featureLevel().supports(FeatureLevel.V0_5)
                ? Set.copyOf(votes.keySet())
                : Set.of();
    }

    /** Returns the live nodes except the {@link #unreachable} ones, in no particular order. */
    public List<NodeInfo> reachableNodes() {
        Set<String> excluded = unreachable();
        return nodes.values().stream()
                .filter(node -> !excluded.contains(node.id()))
                .toList();
    }

    /**
     * Returns the node to which one node sends its messages for another. That is a third node if only the link between the two is
     * broken, and otherwise the target itself.
     */
    public String nextHop(String source, String target) {
        if (areConnected(source, target) || !featureLevel().supports(FeatureLevel.V0_5)) {
            return target;
        }
        return nodes.keySet().stream()
                .filter(node -> areConnected(source, node) && areConnected(node, target))
                .min(Comparator.naturalOrder())
                .orElse(target);
    }

    /** Requires both directions, because a reply travels on a connection that its sender has opened. */
    private boolean areConnected(String one, String other) {
        return !reports(one, other) && !reports(other, one);
    }

    private boolean reports(String observer, String node) {
        NodeInfo info = nodes.get(observer);
        return info != null && info.unreachable().contains(node);
    }

    /** Returns whether both views have the same inputs for {@link AssignmentPlanner#targets}. */
    boolean hasSameTargets(ClusterView other) {
        return nodes.equals(other.nodes) && assignment.equals(other.assignment);
    }

    /** Returns the incarnation of a live node, or 0 if it is unknown. */
    public long incarnationOf(String node) {
        return incarnations.getOrDefault(node, 0L);
    }

    /** Returns the owner of a partition, or empty if it has no owner or the owner has just stopped. */
    public Optional<NodeInfo> ownerOf(String partition) {
        return Optional.ofNullable(owners.get(partition)).map(nodes::get);
    }
}
