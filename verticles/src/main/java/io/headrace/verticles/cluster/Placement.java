/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Assigns partitions to nodes with a deterministic function that every node computes independently. The function is
 * weighted rendezvous hashing ("highest random weight", Thaler and Ravishankar 1998) with bounded loads: each partition
 * goes to the highest-scoring node with spare capacity. The distribution is as even as the weights allow, and few
 * partitions move when a node joins or leaves.
 */
public final class Placement {
    private Placement() {}

    /**
     * Assigns the partitions of one kind.
     *
     * @param partitions the partition names
     * @param nodes the eligible nodes; nodes with weight 0 receive no partitions
     * @return the node IDs by partition; empty if no node is eligible
     */
    public static Map<String, String> assign(Collection<String> partitions, Collection<NodeInfo> nodes) {
        List<NodeInfo> candidates = nodes.stream()
                .filter(node -> node.weight() > 0)
                .sorted(Comparator.comparing(NodeInfo::id))
                .toList();
        Map<String, String> assignment = new TreeMap<>();
        if (candidates.isEmpty()) {
            return assignment;
        }
        Capacity capacity = new Capacity(partitions.size(), candidates);
        for (String partition : partitions.stream().sorted().toList()) {
            List<NodeInfo> byScore = new ArrayList<>(candidates);
            byScore.sort(Comparator.comparingDouble((NodeInfo node) -> score(partition, node))
                    .reversed());
            for (NodeInfo node : byScore) {
                if (capacity.tryReserve(node.id())) {
                    assignment.put(
                            partition, firstAccepting(partition, node, byScore).id());
                    break;
                }
            }
        }
        return assignment;
    }

    /**
     * Returns {@code node} or, if it rejects the partition, the highest-scoring node that accepts it. The capacity on
     * {@code node} stays reserved, so that no other partition moves. If all nodes reject the partition, it stays on
     * {@code node}.
     */
    private static NodeInfo firstAccepting(String partition, NodeInfo node, List<NodeInfo> byScore) {
        return Stream.concat(Stream.of(node), byScore.stream())
                .filter(candidate -> !candidate.rejected().contains(partition))
                .findFirst()
                .orElse(node);
    }

    /**
     * Returns the score of a node for a partition; higher is better. Uses StrictMath so that all nodes compute the same
     * result.
     */
    private static double score(String partition, NodeInfo node) {
        byte[] key = (partition + "@" + node.id()).getBytes(StandardCharsets.UTF_8);
        long hash = UUID.nameUUIDFromBytes(key).getLeastSignificantBits() & (1L << 52) - 1;
        double uniform = (hash + 0.5) / (1L << 52);
        return -node.weight() / StrictMath.log(uniform);
    }

    /** Tracks the remaining capacity of each node: its share rounded down, plus one extra partition for some nodes. */
    private static final class Capacity {
        private final Map<String, Integer> remaining = new HashMap<>();
        private int extra;

        Capacity(int partitions, List<NodeInfo> nodes) {
            long totalWeight = nodes.stream().mapToLong(NodeInfo::weight).sum();
            extra = partitions;
            for (NodeInfo node : nodes) {
                int share = (int) ((long) partitions * node.weight() / totalWeight);
                remaining.put(node.id(), share);
                extra -= share;
            }
        }

        boolean tryReserve(String node) {
            int capacity = remaining.getOrDefault(node, 0);
            if (capacity > 0) {
                remaining.put(node, capacity - 1);
                return true;
            }
            if (capacity == 0 && extra > 0) {
                extra--;
                remaining.put(node, -1);
                return true;
            }
            return false;
        }
    }
}
