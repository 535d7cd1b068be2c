/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import io.headrace.server.partition.NodePartitions;
import io.headrace.verticles.cluster.AssignmentPlanner;
import io.headrace.verticles.cluster.ClusterPartitions;
import io.headrace.verticles.cluster.ClusterView;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Finds partitions that are not on their target node. Nodes move these automatically, a few at a time. */
public final class PendingMoves {
    private PendingMoves() {}

    /**
     * Returns the pending moves by partition, formatted as {@code owner -> target}. If a partition has no target, any
     * owner is acceptable.
     *
     * @param segmentsPartitions the number of segments partitions in the cluster
     * @param streamsPartitions the number of streams partitions in the cluster
     */
    public static SortedMap<String, String> of(int segmentsPartitions, int streamsPartitions, ClusterView view) {
        ClusterPartitions partitions = new ClusterPartitions(
                NodePartitions.segmentsNames(segmentsPartitions), NodePartitions.streamsNames(streamsPartitions));
        Map<String, String> targets = AssignmentPlanner.targets(partitions, view);
        SortedMap<String, String> moves = new TreeMap<>();
        partitions.all().forEach(partition -> {
            String owner = view.owners().getOrDefault(partition, "nobody");
            String target = targets.getOrDefault(partition, owner);
            if (!view.owners().containsKey(partition) || !owner.equals(target)) {
                moves.put(partition, owner + " -> " + target);
            }
        });
        return moves;
    }
}
