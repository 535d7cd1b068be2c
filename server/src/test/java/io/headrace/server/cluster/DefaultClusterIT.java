/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ProcessCluster;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs the configuration that users get: 272 partitions, 3/3/2 and Hazelcast, on HDFS. */
@Tag("long")
final class DefaultClusterIT {
    private static final int PARTITIONS = 272;
    private static final int SLOWDOWN = 80;

    /** Keeps the process logs if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    void keepsAcknowledgedDataThroughFailover() throws Exception {
        try (SharedStorage hdfs = SharedStorage.start(SharedStorage.Type.HDFS, directory)) {
            // On a busy machine, the default session would expire repeatedly.
            ClusterSpec spec = ClusterSpec.defaults()
                    .with("tier2", hdfs.address().toString())
                    .with("session-timeout", "20s");
            try (ProcessCluster cluster = ProcessCluster.start(spec, 2, directory, directory);
                    HeadraceClient client = HeadraceClient.connect(
                            ClientOptions.of(controllers(cluster)).withDeadline(Duration.ofMinutes(5)));
                    ClusterTraffic traffic = new ClusterTraffic(client, client, List.of(), SLOWDOWN)) {
                writeChunk(client);
                failOver(cluster, hdfs, traffic);
                traffic.check();
            }
        }
    }

    /** The traffic may be slow enough to be stored inline. */
    private static void writeChunk(HeadraceClient client) {
        StreamName stream = new StreamName("large", "events");
        client.administration().createScope("large").ignoreElement().blockingAwait();
        client.administration()
                .createStream(stream, StreamConfiguration.fixed(1))
                .ignoreElement()
                .blockingAwait();
        client.writer(stream, Serializers.utf8())
                .write("x".repeat(64 << 10))
                .ignoreElement()
                .blockingAwait();
    }

    private static URI[] controllers(ProcessCluster cluster) {
        return cluster.nodes().stream()
                .map(node -> URI.create("tcp://" + node.awaitReady().controller()))
                .toArray(URI[]::new);
    }

    private static void failOver(ProcessCluster cluster, SharedStorage hdfs, ClusterTraffic traffic) throws Exception {
        List<URI> nodes = cluster.nodes().stream()
                .map(node -> URI.create("http://" + node.awaitReady().http()))
                .toList();
        HealthProbe health = new HealthProbe(nodes);
        traffic.start();
        traffic.awaitProgress();
        health.awaitHazelcast(true);
        eventually("HDFS holds chunks", () -> !hdfs.list("segments-*/*").isEmpty());
        int victim = countServing(health, nodes.get(0)) >= PARTITIONS / 2 ? 0 : 1;

        cluster.nodes().get(victim).kill();

        eventually(
                "the survivor serves all partitions", () -> countServing(health, nodes.get(1 - victim)) == PARTITIONS);
        traffic.awaitProgress();
    }

    private static long countServing(HealthProbe health, URI node) throws Exception {
        return health.get(node).getJsonObject("partitions").stream()
                .filter(state -> state.getValue().equals("serving"))
                .count();
    }
}
