/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ClusterNetwork;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.TestMember;
import io.headrace.testkit.runner.TestTier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Verifies that process and network faults never cause lost, duplicated, torn or reordered events. */
@Tag("long")
final class ClusterIT {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterIT.class);

    /** Matches the status line of a live node that owns no partitions. */
    private static final Pattern DRAINED = Pattern.compile("(?m)^node-0 +drain +\\S+ *$");

    /** Keeps the process logs if a test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path temporary;

    @Test
    @Tag("scaled")
    void survivesProcessAndNetworkFaults() throws Exception {
        int partitions = TestTier.size(6, 24);
        int slowdown = TestTier.current() == TestTier.SOAK ? 1 : 40;
        ClusterSpec spec = ClusterSpec.defaults().withPartitions(partitions, 3).with("session-timeout", "4s");
        try (ObservedCluster cluster =
                        ObservedCluster.start(temporary, new ProxyNetwork(temporary), ClusterSetup.of(spec, 3));
                HeadraceClient writeClient = cluster.connect();
                HeadraceClient readClient = cluster.connect();
                ClusterTraffic traffic = new ClusterTraffic(writeClient, readClient, List.of(), slowdown)) {
            traffic.start();
            traffic.awaitProgress();
            FaultRunner run = new FaultRunner(cluster, traffic, LOG::info);

            run.inject(Fault.NODE_WITHOUT_BOOKIES, TestMember.node(2));
            run.inject(Fault.NODE_WITHOUT_HAZELCAST, TestMember.node(1));
            run.inject(Fault.KILLED_NODE, TestMember.node(0));
            run.inject(Fault.STOPPED_NODE, TestMember.node(1));
            run.inject(Fault.EVICTED_NODE, TestMember.node(1));
            run.inject(Fault.ISOLATED_NODE, TestMember.node(2));
            run.inject(Fault.NODE_WITHOUT_ZOOKEEPER, TestMember.node(0));
            run.inject(Fault.NODE_WITHOUT_OTHERS, TestMember.node(1));
            run.inject(Fault.NODE_DEAF_TO_ZOOKEEPER, TestMember.node(1));
            run.inject(Fault.MUTE_NODE, TestMember.node(2));
            run.inject(Fault.SLOW_NODE, TestMember.node(0));
            run.restartAllNodes();

            assertThat(cluster.command("drain", "node-0")).contains("draining node-0");
            while (!DRAINED.matcher(cluster.command("status")).find()) {
                traffic.awaitProgress();
            }
            traffic.awaitProgress();
            assertThat(cluster.startExpectingFailure("--segments-partitions", "7"))
                    .contains("segments-partitions is " + partitions + " in this cluster");
            traffic.check();
        }
    }

    @Test
    void keepsAcknowledgedEventsThroughStorageFaultsOnHdfsWithSeparateRoles() throws Exception {
        FaultPlan plan = FaultPlan.parse(
                "corrupt-chunk,wiped-bookie-before-failover,rolled-back-bookie+hdfs-safe-mode,killed-bookie+killed-zookeeper");
        ClusterSpec spec = ClusterSpec.defaults().withPartitions(4, 1).withoutHazelcast();
        ClusterSetup setup = new ClusterSetup(
                ConfiguredCampaign.withShortDelays(spec),
                ClusterLayout.separateRoles(3),
                SharedStorage.Type.HDFS_EC,
                false,
                "");
        try (ObservedCluster cluster = ObservedCluster.start(temporary, new ProxyNetwork(temporary), setup);
                FaultCampaign campaign = new FaultCampaign(cluster, "", LOG::info)) {
            campaign.run(plan, new Random(1), Duration.ofHours(1));
        }
    }

    @Test
    @Tag("soak")
    void growsFromThreeToFiveMachinesAndShrinksUnderLoad() throws Exception {
        try (ObservedCluster cluster = ObservedCluster.start(
                        temporary, ClusterNetwork.LOOPBACK, ClusterSetup.of(ClusterSpec.defaults(), 5), 3);
                HeadraceClient client = cluster.connect();
                ClusterTraffic traffic = new ClusterTraffic(client, client, List.of(), 4)) {
            traffic.start();
            for (int node = 3; node < 5; node++) {
                traffic.awaitProgress();
                cluster.start(TestMember.node(node));
                cluster.awaitBalanced(node + 1);
            }
            assertThat(cluster.command("status")).contains("5 nodes", "27 of 27 partitions", "node-4 joined");
            cluster.process(TestMember.node(4)).kill();
            cluster.awaitBalanced(4);
            traffic.awaitProgress();
            cluster.awaitReplication(report ->
                    report.underReplicated().isEmpty() && report.missing().isEmpty());
            cluster.process(TestMember.node(3)).signal("TERM");
            cluster.awaitBalanced(3);
            cluster.awaitReplication(
                    report -> report.writable().size() == 3 && report.missing().isEmpty());
            // Any one of the remaining machines may fail again.
            cluster.process(TestMember.node(0)).kill();
            cluster.awaitBalanced(2);
            traffic.awaitProgress();
            traffic.check();
        }
    }

    @Test
    @Tag("soak")
    void survivesRandomFaultCampaign() throws Exception {
        new ConfiguredCampaign(temporary, false).run();
    }
}
