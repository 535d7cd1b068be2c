/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.headrace.verticles.host.FeatureLevel;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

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
