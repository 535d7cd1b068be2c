/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static io.headrace.server.node.InProcessCluster.events;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.cluster.HdfsProcess;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An end-to-end test of a small cluster on real ZooKeeper, BookKeeper and HDFS. */
@Tag("soak")
@Tag("scaled")
final class HdfsClusterTest {
    @TempDir
    Path directory;

    @Test
    void newNodeServesEventsFromHdfsAndBookKeeper() throws Exception {
        try (HdfsProcess hdfs = new HdfsProcess(directory.resolve("hdfs"));
                InProcessCluster cluster = new InProcessCluster(directory, InProcessCluster.SMALL)) {
            cluster.startEnsemble();
            hdfs.run(HdfsProcess.Command.AWAIT_READY);
            String tier2 = hdfs.address().resolve("headrace").toString();

            cluster.startNode("tier2", tier2);
            cluster.createStream("shop/small");
            cluster.write("shop/small", 0, 1);
            cluster.createStream("shop/orders");
            String large = "x".repeat(20_000) + "\n";
            assertThat(cluster.run("write shop/orders", large).exitCode()).isZero();
            cluster.write("shop/orders", 0, 100);
            cluster.awaitOutput("tier --output json", "\"chunks\":1,");
            cluster.awaitOutput("tier --output json", "\"logBytes\":0,");

            // The second node takes over and does not flush, so the next events are only in BookKeeper.
            cluster.startNode("tier2", tier2, "tier2-delay", "1h");
            cluster.expect(0, "cluster drain node-0");
            cluster.expect(0, "cluster rebalance");
            cluster.write("shop/orders", 100, 200);

            cluster.startNode(
                    "tier2",
                    tier2,
                    "node",
                    "new",
                    "data",
                    directory.resolve("empty").toString());
            cluster.expect(0, "cluster drain node-1");
            cluster.expect(0, "cluster rebalance");
            assertThat(cluster.expect(0, "read shop/orders")).isEqualTo(large + events(0, 200));
            assertThat(cluster.expect(0, "read shop/small")).isEqualTo(events(0, 1));
        }
    }
}
