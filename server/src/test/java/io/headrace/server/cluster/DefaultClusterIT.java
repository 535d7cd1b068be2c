/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ProcessCluster;
import io.reactivex.rxjava3.core.Flowable;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs the configuration that users get: three processes, 27 partitions, 2/2/2 and Hazelcast, on HDFS. */
@Tag("long")
@Tag("exclusive")
final class DefaultClusterIT {
    private static final int PARTITIONS = 27;
    private static final int SLOWDOWN = 80;
    private static final StreamName TIERED = new StreamName("large", "events");

    /** Enough for each node to own some. */
    private static final int TIERED_SEGMENTS = 32;

    /** Too large to be stored inline, unlike the slow traffic. */
    private static final String PADDING = "x".repeat(64 << 10);

    /** Keeps the process logs if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    void keepsAcknowledgedDataThroughFailover() throws Exception {
        try (SharedStorage hdfs = SharedStorage.start(SharedStorage.Type.HDFS, directory)) {

            ClusterSpec spec =
                    ClusterSpec.defaults().with("tier2", hdfs.address().toString());
            try (ProcessCluster cluster = ProcessCluster.start(spec, directory, directory);
                    HeadraceClient client = HeadraceClient.connect(
                            ClientOptions.of(controllers(cluster)).withDeadline(Duration.ofMinutes(5)));
                    ClusterTraffic traffic = new ClusterTraffic(client, client, List.of(), SLOWDOWN)) {
                List<URI> nodes = cluster.nodes().stream()
                        .map(node -> URI.create("http://" + node.awaitReady().http()))
                        .toList();
                HealthProbe health = new HealthProbe(nodes);
                for (URI node : nodes) {
                    assertThat(countServing(health, node))
                            .as("partitions of %s at READY", node)
                            .isEqualTo(PARTITIONS / 3);
                }
                assertThat(cluster.nodes().stream().flatMap(node -> node.errorLines().stream()))
                        .filteredOn(line -> line.contains("is serving in epoch"))
                        .hasSize(PARTITIONS);
                List<String> tiered = writeLargeEvents(client);
                health.awaitHazelcast(true);
                eventually("HDFS holds chunks", () -> !hdfs.list("segments-*/*").isEmpty());
                eventually("HDFS holds all segment data", health::isLogEmpty);
                traffic.start();
                traffic.awaitProgress();

                URI survivor = nodes.get(0);
                cluster.nodes().get(2).kill();
                eventually(
                        "the survivors serve all partitions",
                        () -> countServing(health, survivor) + countServing(health, nodes.get(1)) == PARTITIONS);
                traffic.awaitProgress();
                traffic.check();
                long storageReads = health.countStorageReads(survivor);
                assertThat(readLargeEvents(client, tiered.size())).containsExactlyInAnyOrderElementsOf(tiered);
                eventually("the survivor has read from HDFS", () -> health.countStorageReads(survivor) > storageReads);
            }
        }
    }

    /** Returns the events without their padding. */
    private static List<String> writeLargeEvents(HeadraceClient client) {
        client.administration().createScope(TIERED.scope()).ignoreElement().blockingAwait();
        client.administration()
                .createStream(TIERED, StreamConfiguration.fixed(TIERED_SEGMENTS).withFormat(StreamFormat.VALUES))
                .ignoreElement()
                .blockingAwait();
        var writer = client.writer(TIERED, Serializers.utf8());
        return Flowable.range(0, TIERED_SEGMENTS)
                .map(i -> "key-" + i)
                .flatMapSingle(key -> writer.write(key, key + PADDING).map(written -> key))
                .toList()
                .blockingGet();
    }

    private static List<String> readLargeEvents(HeadraceClient client, int count) {
        return client.reader(TIERED, Serializers.utf8())
                .events()
                .take(count)
                .map(Event::value)
                .doOnNext(value -> assertThat(value).endsWith(PADDING))
                .map(value -> value.substring(0, value.length() - PADDING.length()))
                .toList()
                .blockingGet();
    }

    private static URI[] controllers(ProcessCluster cluster) {
        return cluster.nodes().stream()
                .map(node -> URI.create("tcp://" + node.awaitReady().controller()))
                .toArray(URI[]::new);
    }

    private static long countServing(HealthProbe health, URI node) throws Exception {
        return health.get(node).getJsonObject("partitions").stream()
                .filter(state -> state.getValue().equals("serving"))
                .count();
    }
}
