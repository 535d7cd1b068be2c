/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.codecs.node.Endpoint;
import io.headrace.persistence.bookkeeper.ReplicationReport;
import io.headrace.server.health.Problem;
import io.headrace.server.settings.Quorums;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.ReportedProblem;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each test starts with three healthy machines, m1 to m3, with the bookies b1 to b3. */
final class StopSafetyCheckTest {
    private final Map<Endpoint, Boolean> zooKeepers = new HashMap<>();
    private final Map<String, Endpoint> bookies = new HashMap<>();
    private final Map<String, NodeInfo> nodes = new HashMap<>();
    private final Map<String, List<ReportedProblem>> problems = new HashMap<>();
    private final ReplicationReport ledgers = new ReplicationReport(
            new HashSet<>(),
            Set.of(),
            new HashSet<>(),
            new HashSet<>(),
            Map.of(),
            Map.of(),
            Set.of(),
            Set.of(),
            Set.of(),
            new HashSet<>(),
            new HashMap<>());
    private Quorums quorums = new Quorums(2, 2, 2);

    @BeforeEach
    void addMachines() {
        for (int number = 1; number <= 3; number++) {
            Endpoint address = new Endpoint("m" + number, 1);
            zooKeepers.put(address, true);
            addBookie("b" + number, address.host());
            nodes.put(address.host(), new NodeInfo(address.host(), address, address, address, address, 1));
        }
    }

    private void addBookie(String id, String host) {
        bookies.put(id, new Endpoint(host, 1));
        ledgers.writable().add(id);
    }

    private String obstacles(String... hosts) {
        return String.join("\n", check().obstacles(List.of(hosts)));
    }

    private StopSafetyCheck check() {
        var cluster = new ClusterSnapshot(
                3, zooKeepers, bookies, Set.of(), quorums, ledgers, new ClusterView(1, nodes, Map.of()), problems, 0);
        return new StopSafetyCheck(cluster, name -> Set.of(name.replace("m", "10.0.0.")));
    }

    private void assertOnlyFirstMayStop(String reason) {
        assertThat(obstacles("m1")).isEmpty();
        assertThat(obstacles("m2")).contains(reason);
        assertThat(obstacles()).contains(reason);
    }

    @Test
    void allowsAnyKnownMachineOfHealthyCluster() {
        assertThat(obstacles()).isEmpty();
        assertThat(obstacles("10.0.0.2")).isEmpty();
        assertThat(obstacles("m1", "m2")).contains("without m1 and m2");
        assertThatThrownBy(() -> obstacles("m9")).hasMessageContaining("use one of m1, m2, m3");
    }

    @Test
    void protectsZooKeeperQuorum() {
        zooKeepers.put(new Endpoint("m1", 1), false);
        assertOnlyFirstMayStop("no quorum");
        zooKeepers.remove(new Endpoint("m1", 1));
        assertThat(obstacles("m2")).contains("--zookeeper lists 2");
    }

    @Test
    void requiresEnsembleOfOtherBookies() {
        ledgers.writable().remove("b1");
        assertOnlyFirstMayStop("too few bookies");
        quorums = new Quorums(3, 3, 2);
        assertThat(obstacles("m1")).contains("3/3/2 requires 3");
    }

    @Test
    void waitsForReplicasDespiteSpareBookie() {
        addBookie("b4", "m4");
        problems.put("m3", List.of(new Problem(Problem.Kind.BOOKIE_UNRESPONSIVE, "b1", "").toReported()));
        assertOnlyFirstMayStop("does not respond");
        ledgers.verifying().add("b1");
        assertOnlyFirstMayStop("still verifying");
        ledgers.missing().add("b1");
        assertOnlyFirstMayStop("holds ledgers but is not running");
    }

    @Test
    void rejectsMachineThatMayHoldAllReplicas() {
        addBookie("b4", "m1");
        assertThat(obstacles("m1")).contains("all replicas of an entry may be on m1");
        assertThat(obstacles("m2")).isEmpty();
        ledgers.ackQuorums().add(1);
        assertThat(obstacles("m2")).contains("ack quorum of 1");
    }

    @Test
    void requiresNodeThatCanTakeOver() {
        problems.put("m1", List.of(new Problem(Problem.Kind.STORAGE_FAILS, "storage", "").toReported()));
        assertOnlyFirstMayStop("storage_fails");
        nodes.remove("m3");
        nodes.compute("m1", (id, node) -> node.withFaults(Set.of("disk")));
        assertOnlyFirstMayStop("no healthy node");
    }

    @Test
    void rejectsUpdateThatResizesZooKeeper() {
        zooKeepers.put(new Endpoint("m4", 1), false);
        assertThatThrownBy(() -> check().updateObstacles(host -> false)).hasMessageContaining("must stay 3, got 4");
    }

    @Test
    void allowsUpdateToRemoveOneBookieAtATime() {
        addBookie("b4", "m4");
        addBookie("b5", "m5");
        Set<String> both = Set.of("m4", "m5");
        assertThat(check().updateObstacles("m5"::equals)).isEmpty();
        assertThatThrownBy(() -> check().updateObstacles(both::contains))
                .hasMessageContaining("m4 and m5 may have the only copies");
        ledgers.writable().remove("b5");
        ledgers.addresses().put("b5", "m5:1");
        ledgers.missing().add("b5");
        assertThat(check().updateObstacles(both::contains)).anyMatch(reason -> reason.contains("holds ledgers"));
        ledgers.missing().clear();
        assertThat(check().updateObstacles(both::contains)).isEmpty();
    }
}
