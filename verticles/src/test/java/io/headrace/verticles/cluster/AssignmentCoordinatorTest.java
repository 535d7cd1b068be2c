/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import static io.headrace.verticles.cluster.NodeInfoFixtures.node;
import static io.headrace.verticles.cluster.NodeInfoFixtures.partitions;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the coordinator against a model in which moves complete instantly. */
final class AssignmentCoordinatorTest {
    private static final Duration INTERVAL = Duration.ofSeconds(10);

    @Test
    void movesOnlyThePartitionsOfFailedNode() {
        Model cluster = new Model(256, 30);
        List<String> lost = cluster.partitionsOf("n7");
        cluster.remove("n7");
        assertThat(cluster.moved).containsExactlyInAnyOrderElementsOf(lost);
        assertThat(cluster.reasons()).containsOnly("n7 left the cluster");
        assertThat(cluster.counts()).containsOnly(8, 9);
    }

    @Test
    void failsOverWithoutCoordinator() {
        Model cluster = new Model(16, 3);
        cluster.remove("n0");
        assertThat(cluster.stored.nodes()).containsValue("n0");
        assertThat(cluster.counts()).containsExactly(8, 8);
    }

    @Test
    void fillsNewNodeAndFollowsWeights() {
        Model cluster = new Model(60, 3);
        cluster.put(node("n3", 1));
        assertThat(cluster.moved).hasSize(15);
        cluster.put(node("n3", 3));
        assertThat(cluster.counts()).containsExactly(10, 10, 10, 30);
        cluster.put(node("n3", 2));
        assertThat(cluster.counts()).containsExactly(12, 12, 12, 24);
        cluster.put(node("n3", 0));
        assertThat(cluster.counts()).containsExactly(20, 20, 20, 0);
        assertThat(cluster.reasons())
                .containsOnly(
                        "n3 joined",
                        "the weight of n3 rose to 3",
                        "the weight of n3 fell to 2",
                        "n3 was drained or stopped");
    }

    @Test
    void withholdsPartitionsFromFlappingNodeUntilItIsStable() {
        Model cluster = new Model(60, 3);
        for (int i = 0; i < AssignmentPlanner.FLAPPING_FAILURES; i++) {
            assertThat(cluster.counts()).containsOnly(20);
            cluster.remove("n2");
            cluster.put(node("n2", 1));
        }
        cluster.rounds(AssignmentPlanner.FAILURE_MEMORY.dividedBy(INTERVAL) - 1);
        assertThat(cluster.counts()).containsExactly(30, 30, 0);
        assertThat(cluster.stored.flappingWarnings().get("n2")).contains("failed 3 times");
        cluster.rounds(1);
        assertThat(cluster.counts()).containsOnly(20);
        assertThat(cluster.stored.flappingWarnings()).isEmpty();
    }

    @Test
    void doesNotTreatRestartsOrSharedOutagesAsFlapping() {
        Model cluster = new Model(60, 3);
        for (int i = 0; i < 5; i++) {
            cluster.put(node("n2", 0));
            cluster.remove("n2");
            cluster.put(node("n2", 1));
        }
        assertThat(cluster.counts()).containsOnly(20);
        for (int i = 0; i < 5; i++) {
            List.of("n1", "n2").forEach(cluster::remove);
            List.of("n1", "n2").forEach(id -> cluster.put(node(id, 1)));
        }
        assertThat(cluster.counts()).containsOnly(20);
    }

    @Test
    void shedsOnlyAfterSustainedOverloadAndThenStops() {
        Model cluster = new Model(60, 3);
        cluster.overload("n1");
        cluster.rounds(LoadBalancer.OVERLOADED_ROUNDS - 1);
        assertThat(cluster.moved).isEmpty();
        cluster.rounds(1);
        assertThat(cluster.reasons()).contains("n1 had 1.80 times the mean load, n0 had 0.60");
        cluster.rounds(200);
        assertThat(cluster.peakToMean()).isLessThanOrEqualTo(LoadBalancer.STOP_RATIO);
        assertThat(cluster.moved).hasSize(8);
    }

    @Test
    void toleratesImbalanceBelowStartRatio() {
        Model cluster = new Model(60, 3);
        cluster.partitionsOf("n1").forEach(partition -> cluster.costs.put(partition, 1.3));
        cluster.rounds(10);
        assertThat(cluster.peakToMean()).isBetween(LoadBalancer.STOP_RATIO, LoadBalancer.START_RATIO);
        assertThat(cluster.moved).isEmpty();
    }

    @Test
    void toleratesImbalanceOnNodeWithSpareCapacity() {
        Model cluster = new Model(60, 3);
        cluster.utilization = 0.4;
        cluster.overload("n1");
        cluster.rounds(10);
        assertThat(cluster.moved).isEmpty();
    }

    @Test
    void doesNotChaseSingleHotPartition() {
        Model cluster = new Model(60, 3);
        cluster.noise = 0.2;
        cluster.costs.put("segments-0", 1_000.0);
        cluster.rounds(200);
        assertThat(cluster.moved).doesNotContain("segments-0");
    }

    @Test
    void movesEachPartitionOncePerCooldown() {
        Model cluster = new Model(12, 3);
        for (int i = 0; i < AssignmentCoordinator.COOLDOWN.dividedBy(INTERVAL) / 6; i++) {
            cluster.overload("n" + i % 3);
            cluster.rounds(6);
        }
        assertThat(cluster.moved).hasSizeGreaterThan(5).doesNotHaveDuplicates();
    }

    @Test
    void skipsReceiversThatAreSilentOrRejectThePartition() {
        Model cluster = new Model(60, 4);
        cluster.silent.add("n2");
        cluster.put(node("n3", 1).withRejected(Set.copyOf(cluster.partitionsOf("n1"))));
        cluster.overload("n1");
        cluster.rounds(LoadBalancer.OVERLOADED_ROUNDS);
        assertThat(cluster.stored.history()).extracting(PartitionMove::to).containsOnly("n0");
    }

    /** Each node has 40 segments on average, with log-normal rates; each report is off by up to 10%. */
    @Test
    @Seeded
    @Tag("long")
    void balancesOneHundredNodes() {
        Seeds.runFixed(5, seed -> {
            Model cluster = new Model(256, 100);
            Random random = new Random(seed);
            cluster.noise = 0.1;
            cluster.costs.replaceAll((partition, cost) -> 0.0);
            for (int segment = 0; segment < 4_000; segment++) {
                cluster.costs.merge("segments-" + random.nextInt(256), Math.exp(random.nextGaussian()), Double::sum);
            }
            double before = cluster.peakToMean();
            cluster.rounds(12);
            System.out.printf(
                    "Seed %d: busiest node at %.2f, then %.2f times the mean, after %d moves%n",
                    seed, before, cluster.peakToMean(), cluster.moved.size());
            double largestPartition = Collections.max(cluster.costs.values()) / cluster.meanLoad();
            assertThat(cluster.peakToMean()).isLessThanOrEqualTo(Math.max(1.25, largestPartition));
            cluster.rounds(120);
            cluster.moved.clear();
            cluster.rounds(120);
            assertThat(cluster.moved).as("moves in 20 minutes of steady load").hasSizeLessThan(10);
        });
    }

    @Test
    @Tag("long")
    void boundsStoredHistory() {
        Model cluster = new Model(1_024, 3);
        for (int i = 0; i < 30; i++) {
            cluster.put(node("n2", i % 2));
        }
        assertThat(cluster.stored.toJson().toBuffer().length()).isLessThan(64 << 10);
    }

    /** A cluster whose coordinator runs on node {@code n0}. */
    private static final class Model {
        final List<String> names;
        final Map<String, NodeInfo> nodes = new TreeMap<>();
        final Map<String, String> owners = new TreeMap<>();
        final Map<String, Double> costs = new HashMap<>();
        final Set<String> silent = new HashSet<>();
        final List<String> moved = new ArrayList<>();
        PartitionAssignment stored = PartitionAssignment.NONE;
        double utilization = 1;
        double noise;
        private final Random random = new Random(1);
        private final AssignmentCoordinator coordinator;
        private long nowMillis = 1_700_000_000_000L;

        Model(int partitionCount, int nodeCount) {
            names = partitions("segments", partitionCount);
            names.forEach(partition -> costs.put(partition, 1.0));
            coordinator = new AssignmentCoordinator(
                    "n0",
                    new ClusterPartitions(names, List.of()),
                    0.5,
                    () -> nowMillis,
                    update -> stored = PartitionAssignment.fromJson(update.version() + 1, update.toJson()));
            for (int i = 0; i < nodeCount; i++) {
                nodes.put("n" + i, node("n" + i, 1));
            }
            settle();
            moved.clear();
        }

        void put(NodeInfo node) {
            nodes.put(node.id(), node);
            settle();
        }

        void remove(String node) {
            nodes.remove(node);
            settle();
        }

        /** Makes the current partitions of a node three times as expensive as the others. */
        void overload(String node) {
            costs.replaceAll((partition, cost) -> node.equals(owners.get(partition)) ? 3.0 : 1.0);
        }

        void rounds(long count) {
            for (long i = 0; i < count; i++) {
                nowMillis += INTERVAL.toMillis();
                Map<String, Map<String, Double>> reports = new HashMap<>();
                owners.forEach((partition, node) -> reports.computeIfAbsent(node, id -> new HashMap<>())
                        .put(partition, costOf(partition) * (1 + noise * random.nextDouble(-1, 1))));
                nodes.keySet().stream()
                        .filter(node -> !silent.contains(node))
                        .forEach(node -> coordinator.onLoad(
                                new NodeLoad(node, utilization, reports.getOrDefault(node, Map.of()))));
                coordinator.balance();
                settle();
            }
        }

        private void settle() {
            int version;
            do {
                version = stored.version();
                AssignmentPlanner.targets(new ClusterPartitions(names, List.of()), view())
                        .forEach((partition, node) -> {
                            if (!node.equals(owners.put(partition, node))) {
                                moved.add(partition);
                            }
                        });
                coordinator.onViewChanged(view());
            } while (version != stored.version());
        }

        private ClusterView view() {
            return new ClusterView(1, nodes, owners, Map.of(), stored);
        }

        List<String> partitionsOf(String node) {
            return names.stream()
                    .filter(partition -> node.equals(owners.get(partition)))
                    .toList();
        }

        List<Integer> counts() {
            return nodes.keySet().stream()
                    .map(node -> partitionsOf(node).size())
                    .toList();
        }

        List<String> reasons() {
            return stored.history().stream().map(PartitionMove::reason).toList();
        }

        private double costOf(String partition) {
            return costs.getOrDefault(partition, 0.0);
        }

        double meanLoad() {
            return names.stream().mapToDouble(this::costOf).sum() / nodes.size();
        }

        double peakToMean() {
            return nodes.keySet().stream()
                            .mapToDouble(node -> partitionsOf(node).stream()
                                    .mapToDouble(this::costOf)
                                    .sum())
                            .max()
                            .orElseThrow()
                    / meanLoad();
        }
    }
}
