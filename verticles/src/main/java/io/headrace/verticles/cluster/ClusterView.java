/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A possibly stale snapshot of the live nodes and partition owners in a cluster.
 *
 * @param session the number of the registry session that produced this view, starting at 1
 * @param nodes the live nodes, by ID
 * @param owners the owner node IDs, by partition; a partition is absent during failover
 */
public record ClusterView(long session, Map<String, NodeInfo> nodes, Map<String, String> owners) {
    public static final ClusterView EMPTY = new ClusterView(0, Map.of(), Map.of());

    public ClusterView {
        nodes = Map.copyOf(nodes);
        owners = Map.copyOf(owners);
    }

    /** Returns the live nodes with the given role. */
    public List<NodeInfo> nodesWithRole(Role role) {
        return nodes.values().stream()
                .filter(node -> node.roles().contains(role))
                .toList();
    }

    /** Returns the owner of a partition, or empty if it has no owner or the owner has just stopped. */
    public Optional<NodeInfo> ownerOf(String partition) {
        return Optional.ofNullable(owners.get(partition)).map(nodes::get);
    }
}
