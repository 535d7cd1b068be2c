/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.codecs.name.Slots;
import io.headrace.server.StartException;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.host.FeatureLevel;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts nodes on the metadata that earlier releases leave in ZooKeeper. */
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

                List<String> znodes = ZKUtil.listSubTreeBFS(client, "/headrace");
                assertThatThrownBy(cluster::startNode)
                        .isInstanceOf(StartException.class)
                        .hasMessageContaining("upgraded to version 0.4.0 first");
                assertThat(ZKUtil.listSubTreeBFS(client, "/headrace")).containsExactlyInAnyOrderElementsOf(znodes);
                assertThat(admin.storedLevel()).isEqualTo(FeatureLevel.NONE);
                assertThat(cluster.tier2).doesNotExist();

                admin.raiseStoredLevel(FeatureLevel.PREVIOUS);
                cluster.startNode();
                cluster.createStream("scope/stream");
                cluster.write("scope/stream", 0, 2_000);
                assertThat(admin.storedLevel()).isEqualTo(FeatureLevel.PREVIOUS);
                cluster.stopNodes();

                cluster.startNode("format-upgrade-delay", "1s");
                eventually("the level is raised", () -> admin.storedLevel().equals(FeatureLevel.LATEST));
                cluster.write("scope/stream", 2_000, 4_000);

                cluster.stopNodes();
                cluster.startNode("compression", "none");
                assertThat(cluster.expect(0, "read scope/stream")).isEqualTo(InProcessCluster.events(0, 4_000));
            } finally {
                client.close();
            }
        }
    }
}
