/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.partition.NodePartitions;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.host.PartitionRouter;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies the path from measured load, over the event bus and ZooKeeper, to a move and its reason. */
@Tag("long")
final class LoadBalancingTest {
    private static final int PARTITIONS = 8;
    private static final int BATCH = 1_000;

    @TempDir
    Path directory;

    @Test
    void movesBusyPartitionToIdleNodeAndReportsTheReason() throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, InProcessCluster.SMALL)) {
            cluster.startEnsemble();
            for (int i = 0; i < 2; i++) {
                cluster.startNode(
                        "segments-partitions",
                        Integer.toString(PARTITIONS),
                        "balance-threshold",
                        "0",
                        "balance-interval",
                        "1s");
            }
            cluster.expect(0, "cluster rebalance");
            try (ClusterAdmin admin = ClusterAdmin.connect(cluster.zooKeeper(), 60_000)) {
                Map<String, String> streams = streamPerPartition(admin.view(), "node-1");
                streams.values().forEach(cluster::createStream);
                int written = 0;
                do {
                    for (String stream : streams.values()) {
                        cluster.write(stream, written, written + BATCH);
                    }
                    written += BATCH;
                } while (!ownsAny(admin.view(), "node-0", streams.keySet()));

                assertThat(cluster.expect(0, "cluster status --all"))
                        .containsPattern("node-0 -> node-1  segments-.*: node-1 joined")
                        .containsPattern("node-1 -> node-0  segments-.*had \\S+ times the mean load");
                for (String stream : streams.values()) {
                    assertThat(cluster.expect(0, "read " + stream)).isEqualTo(InProcessCluster.events(0, written));
                }
            }
        }
    }

    @Test
    void staysReadyWhileTakingOverPartitions() throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, InProcessCluster.SMALL)) {
            cluster.startEnsemble();
            URI health = URI.create(
                    "http://" + cluster.startNode("segments-partitions", "32").http() + "/health");
            cluster.startNode("segments-partitions", "32");
            cluster.expect(0, "cluster rebalance");
            HttpClient http = HttpClient.newHttpClient();
            Callable<JsonObject> report = () ->
                    new JsonObject(http.send(HttpRequest.newBuilder(health).build(), BodyHandlers.ofString())
                            .body());
            eventually(
                    "the node is ready", () -> report.call().getString("status").equals("ready"));
            cluster.expect(0, "cluster drain node-1");
            eventually("the node serves all partitions", () -> {
                JsonObject current = report.call();
                if (current.getJsonArray("problems").isEmpty()) {
                    assertThat(current.getString("status")).isEqualTo("ready");
                }
                return Collections.frequency(
                                current.getJsonObject("partitions").getMap().values(), "serving")
                        == 33;
            });
            cluster.expect(0, "cluster drain node-0");
            assertThat(cluster.expect(1, "cluster rebalance")).contains("no node can take the partitions of node-0");
        }
    }

    private static boolean ownsAny(ClusterView view, String node, Set<String> partitions) {
        return partitions.stream().map(view.owners()::get).anyMatch(node::equals);
    }

    /** Returns, for each partition of a node, the name of a stream whose only segment is in that partition. */
    private static Map<String, String> streamPerPartition(ClusterView view, String node) {
        var router = PartitionRouter.ofSegments(PartitionRouter.evenTable(PARTITIONS));
        Map<String, String> streams = new HashMap<>();
        for (int i = 0; streams.size() < PARTITIONS; i++) {
            String stream = "s/stream" + i;
            streams.putIfAbsent(NodePartitions.segmentsName(router.indexOf(stream + "/0.#epoch.0")), stream);
        }
        streams.keySet().removeIf(partition -> !node.equals(view.owners().get(partition)));
        return streams;
    }
}
