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
    public static Map<String, String> of(Collection<String> partitions, Collection<NodeInfo> nodes) {
        List<NodeInfo> candidates = nodes.stream()
                .filter(node -> node.weight() > 0)
                .sorted(Comparator.comparing(NodeInfo::id))
                .toList();
        Map<String, String> placed = new TreeMap<>();
        if (candidates.isEmpty()) {
            return placed;
        }
        Capacity room = new Capacity(partitions.size(), candidates);
        for (String partition : partitions.stream().sorted().toList()) {
            List<NodeInfo> byLiking = new ArrayList<>(candidates);
            byLiking.sort(Comparator.comparingDouble((NodeInfo node) -> liking(partition, node))
                    .reversed());
            for (NodeInfo node : byLiking) {
                if (room.take(node.id())) {
                    placed.put(partition, willing(partition, node, byLiking).id());
                    break;
                }
            }
        }
        return placed;
    }

    /**
     * Returns {@code node} or, if it rejects the partition, the highest-scoring node that accepts it. The capacity on
     * {@code node} stays reserved, so that no other partition moves. If all nodes reject the partition, it stays on
     * {@code node}.
     */
    private static NodeInfo willing(String partition, NodeInfo node, List<NodeInfo> byLiking) {
        return Stream.concat(Stream.of(node), byLiking.stream())
                .filter(candidate -> !candidate.refused().contains(partition))
                .findFirst()
                .orElse(node);
    }

    /**
     * Returns the score of a node for a partition; higher is better. Uses StrictMath so that all nodes compute the same
     * result.
     */
    private static double liking(String partition, NodeInfo node) {
        byte[] key = (partition + "@" + node.id()).getBytes(StandardCharsets.UTF_8);
        long hash = UUID.nameUUIDFromBytes(key).getLeastSignificantBits() & (1L << 52) - 1;
        double uniform = (hash + 0.5) / (1L << 52);
        return -node.weight() / StrictMath.log(uniform);
    }

    /** Tracks the remaining capacity of each node: its share rounded down, plus one extra partition for some nodes. */
    private static final class Capacity {
        private final Map<String, Integer> left = new HashMap<>();
        private int extra;

        Capacity(int partitions, List<NodeInfo> nodes) {
            long weights = nodes.stream().mapToLong(NodeInfo::weight).sum();
            extra = partitions;
            for (NodeInfo node : nodes) {
                int share = (int) ((long) partitions * node.weight() / weights);
                left.put(node.id(), share);
                extra -= share;
            }
        }

        boolean take(String node) {
            int room = left.getOrDefault(node, 0);
            if (room > 0) {
                left.put(node, room - 1);
                return true;
            }
            if (room == 0 && extra > 0) {
                extra--;
                left.put(node, -1);
                return true;
            }
            return false;
        }
    }
}
