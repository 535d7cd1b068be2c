/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.name.Slots;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.cluster.FeatureLevel;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Version 0.3.0 starts only with metadata format 1, and opens only logs with descriptor version 3. */
@Tag("long")
final class ClusterFormatUpgradeTest {
    private static final String METADATA = "/headrace/cluster";

    @Test
    void keepsOldFormatsUntilOlderNodesAreExcluded(@TempDir Path directory) throws Exception {
        try (InProcessCluster cluster = new InProcessCluster(directory, InProcessCluster.SMALL.withPartitions(1, 1))) {
            cluster.startEnsemble();
            ZooKeeper client = new ZooKeeper(cluster.zooKeeper(), 60_000, event -> {});
            try (ClusterAdmin admin = ClusterAdmin.connect(cluster.zooKeeper(), 60_000)) {
                List<Integer> slots = Collections.nCopies(Slots.COUNT, 0);
                ClusterMetadata metadata = admin.getOrCreateMetadata(
                        new ClusterMetadata(UUID.randomUUID().toString(), slots, slots));
                assertThat(admin.storedLevel()).as("level of a new cluster").isEqualTo(FeatureLevel.LATEST);
                client.setData(METADATA, metadata.toJson().toBuffer().getBytes(), -1);

                cluster.startNode();
                cluster.createStream("scope/stream");
                cluster.write("scope/stream", 0, 2_000);
                assertThat(metadataFormat(client)).isEqualTo(1);
                assertThat(descriptorVersion(client)).isEqualTo(3);

                cluster.stopNodes();
                cluster.startNode("format-upgrade-delay", "1s");
                eventually("the log allows compression", () -> descriptorVersion(client) == 4);
                assertThat(metadataFormat(client)).isEqualTo(2);
                cluster.write("scope/stream", 2_000, 4_000);

                cluster.stopNodes();
                cluster.startNode("compression", "none");
                assertThat(cluster.expect(0, "read scope/stream")).isEqualTo(InProcessCluster.events(0, 4_000));
            } finally {
                client.close();
            }
        }
    }

    private static int metadataFormat(ZooKeeper client) throws KeeperException, InterruptedException {
        return new JsonObject(Buffer.buffer(client.getData(METADATA, false, null))).getInteger("format");
    }

    private static int descriptorVersion(ZooKeeper client) throws KeeperException, InterruptedException {
        return client.getData("/headrace/logs/segments-0", false, null)[Integer.BYTES];
    }
}
