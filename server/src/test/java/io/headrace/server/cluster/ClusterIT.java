/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.server.cluster.FaultType.Layer;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.runner.TestTier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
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

    /** Prefix of the system properties for {@link #survivesRandomFaultCampaign}, which are listed in docs/reference/fault-testing.md. */
    private static final String PROPERTIES = "headrace.faults.";

    private static final Path REPORT = Path.of(property("report", "target/faults.md"));

    /** Matches the status line of a live node that owns no partitions. */
    private static final Pattern DRAINED = Pattern.compile("(?m)^node-0 +drain +\\S+ *$");

    /** Keeps the process logs if a test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path temporary;

    @Test
    @Tag("scaled")
    void survivesProcessAndNetworkFaults() throws Exception {
        int slowdown = TestTier.current() == TestTier.SOAK ? 1 : 40;
        ClusterSpec spec = ClusterSpec.defaults().with("session-timeout", "4s");
        try (TestCluster cluster = TestCluster.start(
                        temporary, TestClusterNetwork.proxied(), ClusterSetup.of(spec, SharedStorage.Type.FILES));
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
                    .contains("segments-partitions is 24 in this cluster");
            traffic.check();
        }
    }

    @Test
    void keepsAcknowledgedEventsThroughStorageFaultsOnHdfsWithSeparateRoles() throws Exception {
        FaultPlan plan = FaultPlan.parse(
                "corrupt-chunk,wiped-bookie-before-failover,rolled-back-bookie+hdfs-safe-mode,killed-bookie+killed-zookeeper");
        ClusterSpec spec = ClusterSpec.defaults().withPartitions(4, 1).withoutHazelcast();
        try (TestCluster cluster = start(plan, spec, SharedStorage.Type.HDFS_EC, true);
                FaultCampaign campaign = new FaultCampaign(cluster, "", LOG::info)) {
            campaign.run(plan, new Random(1), Duration.ofHours(1));
        }
    }

    @Test
    @Tag("soak")
    void growsFromThreeToFiveMachinesAndShrinksUnderLoad() throws Exception {
        try (TestCluster cluster = TestCluster.start(
                        temporary, TestClusterNetwork.direct(), ClusterSetup.growing(ClusterSpec.defaults()), 3);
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

    /** Runs a campaign of configurable length.  */
    @Test
    @Tag("soak")
    void survivesRandomFaultCampaign() throws Exception {
        long seed = Long.getLong(PROPERTIES + "seed", System.nanoTime());
        String quorums = property("quorums", "2/2/2");
        String storageName = property("storage", "hdfs");
        var storage =
                SharedStorage.Type.valueOf(storageName.toUpperCase(Locale.ROOT).replace('-', '_'));
        System.out.println("Fault seed: " + seed);
        Random random = new Random(seed);
        boolean separatesRoles = property("roles", "combined").equals("separate") || !quorums.equals("2/2/2");
        FaultPlan plan = plan(random, storage, separatesRoles);
        Files.writeString(REPORT, "### Seed " + seed + ", " + quorums + ", " + storageName + "\n\n");
        ClusterSpec spec = ClusterSpec.defaults()
                .withQuorums(quorums)
                .with("cluster-manager", property("cluster-manager", "hazelcast"))
                .with("session-timeout", property("session-timeout", "5s"));
        try (TestCluster cluster = start(plan, spec, storage, separatesRoles);
                FaultCampaign campaign = new FaultCampaign(cluster, property("pravega", ""), ClusterIT::report)) {
            campaign.run(plan, random, Duration.ofMinutes(Integer.getInteger(PROPERTIES + "limit", 24 * 60)));
            if (separatesRoles) {
                campaign.exceedReplicationFactor();
            }
        } catch (Exception | AssertionError e) {
            report("\nFailed: " + e + "\n\nLogs: " + temporary);
            throw e;
        }
    }

    private static FaultPlan plan(Random random, SharedStorage.Type storage, boolean separatesRoles) {
        String rounds = property("plan", "");
        if (!rounds.isEmpty()) {
            return FaultPlan.parse(rounds);
        }
        return FaultPlan.random(
                random,
                Integer.getInteger(PROPERTIES + "count", 100),
                separatesRoles,
                fault -> fault.name().matches(property("only", ".*"))
                        && (separatesRoles || !fault.name().endsWith(DiskFaults.BEFORE_FAILOVER))
                        && (storage != SharedStorage.Type.FILES || fault.layer() != Layer.HDFS));
    }

    private TestCluster start(FaultPlan plan, ClusterSpec spec, SharedStorage.Type storage, boolean separatesRoles)
            throws Exception {
        ClusterSetup setup = new ClusterSetup(
                TestMember.COUNT_PER_KIND,
                spec.with("tier2-delay", "5s").with("bookie-timeout", property("bookie-timeout", "6s")),
                storage,
                separatesRoles,
                plan.count(name -> name.startsWith(DiskFaults.FULL)) > 0,
                "");
        return TestCluster.start(temporary, TestClusterNetwork.proxied(), setup);
    }

    private static String property(String name, String defaultValue) {
        return System.getProperty(PROPERTIES + name, defaultValue);
    }

    private static void report(String line) {
        try {
            Files.writeString(REPORT, line + "\n", StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }
}
