/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.ToDoubleFunction;

/**
 * Makes the first assignment of partitions to nodes. Nodes of all versions must agree on it, so its results must not change.
 * It uses weighted rendezvous hashing ("highest random weight", Thaler and Ravishankar 1998) with bounded loads: each partition
 * goes to the highest-scoring node with spare capacity. The distribution is as even as the weights allow, and few
 * partitions move when a node joins or leaves.
 */
final class Placement {
    private Placement() {}

    /**
     * Assigns the partitions of one kind.
     *
     * @param partitions the partition names
     * @param nodes the eligible nodes; nodes with weight 0 receive no partitions
     * @return the node IDs by partition; empty if no node is eligible
     */
    static Map<String, String> assign(Collection<String> partitions, Collection<NodeInfo> nodes) {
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
            NodeInfo node = highest(
                    candidates.stream().filter(capacity::hasRoom).toList(), candidate -> score(partition, candidate));
            capacity.reserve(node);
            assignment.put(partition, node.id());
        }
        return assignment;
    }

    /**
     * Returns {@code preferred} or, if it rejects the partition, the highest-scoring node that accepts it. No other
     * partition moves as a result. If all nodes reject the partition, it stays on {@code preferred}.
     */
    static NodeInfo firstAccepting(String partition, NodeInfo preferred, List<NodeInfo> nodes) {
        if (!preferred.rejected().contains(partition)) {
            return preferred;
        }
        List<NodeInfo> accepting = nodes.stream()
                .filter(node -> !node.rejected().contains(partition))
                .toList();
        return accepting.isEmpty() ? preferred : highest(accepting, node -> score(partition, node));
    }

    /** Returns the first element with the highest score, computing each score once. The list must not be empty. */
    static <T> T highest(List<T> candidates, ToDoubleFunction<T> scorer) {
        T best = candidates.get(0);
        double bestScore = Double.NEGATIVE_INFINITY;
        for (T candidate : candidates) {
            double score = scorer.applyAsDouble(candidate);
            if (score > bestScore) {
                best = candidate;
                bestScore = score;
            }
        }
        return best;
    }

    /**
     * Returns the score of a node for a partition; higher is better. Uses StrictMath so that all nodes compute the same
     * result.
     */
    static double score(String partition, NodeInfo node) {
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

        boolean hasRoom(NodeInfo node) {
            int capacity = remaining.getOrDefault(node.id(), 0);
            return capacity > 0 || (capacity == 0 && extra > 0);
        }

        void reserve(NodeInfo node) {
            if (remaining.merge(node.id(), -1, Integer::sum) < 0) {
                extra--;
            }
        }
    }
}
