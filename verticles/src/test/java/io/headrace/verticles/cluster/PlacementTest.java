/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import static io.headrace.verticles.cluster.NodeInfoFixtures.node;
import static io.headrace.verticles.cluster.NodeInfoFixtures.partitions;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class PlacementTest {

    @Test
    void assignsAllPartitionsEvenly() {
        for (int nodes = 1; nodes < 8; nodes++) {
            for (int count : new int[] {1, 4, 7, 64, 100}) {
                Map<String, Integer> shares = shares(Placement.assign(partitions("p", count), cluster(nodes)));
                int sum = shares.values().stream().mapToInt(Integer::intValue).sum();
                assertThat(sum).isEqualTo(count);
                int max = Collections.max(shares.values());
                int min = shares.size() < nodes ? 0 : Collections.min(shares.values());
                assertThat(max - min)
                        .as("%d partitions on %d nodes", count, nodes)
                        .isLessThanOrEqualTo(1);
            }
        }
    }

    @Test
    void assignsInProportionToWeight() {
        List<NodeInfo> nodes = List.of(node("a", 1), node("b", 2), node("c", 1), node("none", 0));
        assertThat(shares(Placement.assign(partitions("p", 64), nodes))).isEqualTo(Map.of("a", 16, "b", 32, "c", 16));
    }

    @Test
    void movesFewPartitionsOnMembershipChange() {
        List<String> partitions = partitions("p", 60);
        for (int nodes = 2; nodes < 8; nodes++) {
            Map<String, String> before = Placement.assign(partitions, cluster(nodes));
            Map<String, String> after = Placement.assign(partitions, cluster(nodes + 1));
            long moved = partitions.stream()
                    .filter(partition -> !Objects.equals(before.get(partition), after.get(partition)))
                    .count();
            assertThat(moved)
                    .as("partitions moved when adding one node to %d", nodes)
                    .isGreaterThanOrEqualTo(60 / (nodes + 1))
                    .isLessThanOrEqualTo(2L * 60 / (nodes + 1));
        }
    }

    @Test
    void ignoresInputOrder() {
        List<String> partitions = new ArrayList<>(partitions("p", 32));
        List<NodeInfo> nodes = new ArrayList<>(cluster(5));
        Map<String, String> assignment = Placement.assign(partitions, nodes);
        Collections.shuffle(partitions, new Random(1));
        Collections.shuffle(nodes, new Random(1));
        assertThat(Placement.assign(partitions, nodes)).isEqualTo(assignment);
    }

    /** Nodes running different versions must compute the same assignment. */
    @Test
    void producesStableAssignment() {
        assertThat(Placement.assign(partitions("segments", 6), cluster(3)))
                .isEqualTo(Map.of(
                        "segments-0", "node-0",
                        "segments-1", "node-2",
                        "segments-2", "node-0",
                        "segments-3", "node-1",
                        "segments-4", "node-2",
                        "segments-5", "node-1"));
    }

    @Test
    void movesOnlyRejectedPartition() {
        List<String> partitions = partitions("p", 32);
        List<NodeInfo> nodes = new ArrayList<>(cluster(3));
        Map<String, String> expected = new HashMap<>(targets(partitions, nodes));
        String first = String.valueOf(expected.get("p-0"));
        nodes.replaceAll(node -> node.id().equals(first) ? node.withRejected(Set.of("p-0")) : node);
        String second = String.valueOf(targets(partitions, nodes).get("p-0"));
        assertThat(second).isNotEqualTo(first);
        expected.put("p-0", second);
        assertThat(targets(partitions, nodes)).isEqualTo(expected);

        nodes.replaceAll(node -> node.withRejected(Set.of("p-0")));
        expected.put("p-0", first);
        assertThat(targets(partitions, nodes)).isEqualTo(expected);
    }

    private static Map<String, String> targets(List<String> partitions, List<NodeInfo> nodes) {
        Map<String, NodeInfo> byId = new HashMap<>();
        nodes.forEach(node -> byId.put(node.id(), node));
        return AssignmentPlanner.targets(
                new ClusterPartitions(partitions, List.of()), new ClusterView(1, byId, Map.of()));
    }

    @Test
    void returnsEmptyAssignmentWithoutEligibleNodes() {
        assertThat(Placement.assign(partitions("p", 3), List.of())).isEmpty();
        assertThat(Placement.assign(partitions("p", 3), List.of(node("a", 0)))).isEmpty();
    }

    private static List<NodeInfo> cluster(int nodes) {
        List<NodeInfo> cluster = new ArrayList<>();
        for (int i = 0; i < nodes; i++) {
            cluster.add(node("node-" + i, 1));
        }
        return cluster;
    }

    private static Map<String, Integer> shares(Map<String, String> assignment) {
        Map<String, Integer> shares = new HashMap<>();
        assignment.values().forEach(node -> shares.merge(node, 1, Integer::sum));
        return shares;
    }
}
