/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.node.Endpoint;
import io.headrace.server.partition.PartitionCounts;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.FailureDetector;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.NodeReport;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ClusterMonitorTest {
    private static final Endpoint PORT = new Endpoint("host.test", 1);

    private final Map<String, NodeInfo> nodes = new HashMap<>();
    private final Map<String, FailureDetector.Failure> failures = new HashMap<>();
    private final List<NodeReport> reports = new ArrayList<>();
    private boolean hasSession = true;
    private long clock = 1_000_000;
    private long zooKeeperClock = 1_000_000;
    private final ClusterMonitor monitor = new ClusterMonitor(
            "me",
            new PartitionCounts(1, 1),
            () -> new ClusterView(1, nodes, Map.of()),
            () -> hasSession,
            () -> failures,
            (report, written) -> {
                reports.add(report);
                written.accept(zooKeeperClock);
            },
            () -> clock);

    private void addNode(String id, int bus) {
        nodes.put(id, new NodeInfo(id, PORT, PORT, PORT, new Endpoint("host.test", bus), 1));
    }

    private JsonObject check() {
        monitor.check();
        return monitor.toJson();
    }

    private JsonObject checkUntilReported() {
        int before = reports.size();
        JsonObject status = check();
        for (int i = 0; i < ClusterMonitor.CHECKS_BETWEEN_REPORTS; i++) {
            status = check();
        }
        assertThat(reports).hasSize(before + 1);
        return status;
    }

    @Test
    void publishesConnectionFailuresOfLiveNodes() {
        addNode("me", 10);
        addNode("a", 11);
        addNode("b", 12);
        assertThat(check().getJsonObject("unreachable")).isEmpty();
        failures.put("b", new FailureDetector.Failure(new Endpoint("host.test", 12), "refused"));
        JsonObject second = check();
        assertThat(second.getJsonObject("unreachable").getMap()).isEqualTo(Map.of("b", "host.test:12: refused"));
        assertThat(second.getJsonArray("nodes")).isEqualTo(new JsonArray(List.of("a", "b", "me")));
        assertThat(reports)
                .containsExactly(
                        new NodeReport(1_000_000, Map.of(), List.of()),
                        new NodeReport(1_000_000, Map.of("b", "host.test:12: refused"), List.of()));

        nodes.remove("b");
        assertThat(check().getJsonObject("unreachable")).isEmpty();
    }

    @Test
    void reportsProblemAndIsNotReadyWhileUnreachable() {
        addNode("me", 10);
        addNode("a", 11);
        addNode("b", 12);
        assertThat(monitor.isReady()).isTrue();
        nodes.replaceAll((id, node) -> id.equals("me") ? node : node.withUnreachable(Set.of("me")));

        assertThat(monitor.isReady()).isFalse();
        assertThat(monitor.problems()).singleElement().asString().contains("node me at host.test:10");
    }

    @Test
    void reportsNoLiveNodesWithoutSession() {
        addNode("me", 10);
        assertThat(monitor.nodes()).isEqualTo(1);
        hasSession = false;
        assertThat(monitor.nodes()).isZero();
        assertThat(check().getString("zooKeeper")).isEqualTo("session lost");
    }

    @Test
    void reportsClockSkew() {
        assertThat(check().getBoolean("clockDiffers")).isFalse();
        clock += 120_000;
        JsonObject ahead = checkUntilReported();
        assertThat(ahead.getBoolean("clockDiffers")).isTrue();
        assertThat(ahead.getLong("clockAheadMillis")).isEqualTo(120_000);
        zooKeeperClock = clock + 5_000;
        assertThat(checkUntilReported().getBoolean("clockDiffers")).isFalse();
        zooKeeperClock = clock + 5_001;
        assertThat(checkUntilReported().getLong("clockAheadMillis")).isEqualTo(-5_001);
        assertThat(monitor.toJson().getBoolean("clockDiffers")).isTrue();
    }
}
