/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.verticles.cluster.ClusterView;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/**
 * Injects {@link MachineFaults} under load, and prints one line per fault. {@link MachineFaultIT} starts it in private
 * namespaces. Its system properties are listed in docs/reference/fault-testing.md.
 */
final class MachineCampaign {
    static final String PROPERTIES = "headrace.machines.";
    private static final String DEFAULT_PLAN =
            "slow-disk,vanished-leader,no-bookies,no-inbound,hung-disk,cloned,suspended,cpu-overload,"
                    + "no-outbound,replaced,all-no-bookies,killed-node,lost-bookie,vanished-follower,power-failure";
    private static final String HDFS_PLAN = ",no-storage,all-no-storage";
    private static final int SLOWDOWN = 80;
    private static final int EVENTS_PER_SECOND = 400;

    private final MachineCluster cluster;
    private final MachineOracle oracle;
    private final MachineFaults faults;
    private final Random random = new Random();
    private int failures;

    private MachineCampaign(MachineCluster cluster, MachineOracle oracle, SharedStorage storage) {
        this.cluster = cluster;
        this.oracle = oracle;
        this.faults = new MachineFaults(cluster, oracle, storage);
    }

    /** The argument is the directory for data and logs. */
    public static void main(String[] arguments) {
        try {
            run(Path.of(arguments[0]));
            System.exit(0);
        } catch (Exception | AssertionError e) {
            LoggerFactory.getLogger(MachineCampaign.class).error("The campaign failed", e);
            System.exit(1);
        }
    }

    private static String property(String name, String defaultValue) {
        return System.getProperty(PROPERTIES + name, defaultValue);
    }

    private static void run(Path directory) throws Exception {
        Machine.createHub();
        Files.writeString(directory.resolve("hosts"), MachineCluster.loopbackEntry());
        Path shared = Files.createDirectory(directory.resolve("shared"));

        boolean usesHdfs = property("storage", "hdfs").equals("hdfs");
        if (!usesHdfs) {
            // A separate file system is not affected by the machines' disk faults.
            Machine.run(List.of("mount", "-t", "tmpfs", "shared", shared.toString()));
        }
        try (SharedStorage storage = SharedStorage.start(
                        usesHdfs ? SharedStorage.Type.HDFS : SharedStorage.Type.FILES, shared, Machine.HUB);
                MachineCluster cluster =
                        new MachineCluster(spec(storage), Boolean.getBoolean(PROPERTIES + "tls"), directory)) {
            cluster.start(cluster.machines());
            measureIdleRequests(cluster, Integer.getInteger(PROPERTIES + "idle", 0));
            try (HeadraceClient client = cluster.connect();
                    ClusterTraffic traffic = new ClusterTraffic(client, client, List.of(), SLOWDOWN);
                    ConstantRateWriter writer = ConstantRateWriter.start(client, "latency", 10, EVENTS_PER_SECOND)) {
                traffic.start();
                var oracle = new MachineOracle(
                        cluster, traffic, writer, Duration.ofSeconds(Long.getLong(PROPERTIES + "wait", HANG_SECONDS)));
                MachineCampaign campaign = new MachineCampaign(cluster, oracle, storage);
                campaign.runPlan(List.of(property("plan", DEFAULT_PLAN + (usesHdfs ? HDFS_PLAN : ""))
                        .split(",", -1)));
                traffic.check();
                System.out.println("Verified: " + traffic.totals());
                assertThat(campaign.failures).as("failed rounds").isZero();
            }
        }
    }

    private static ClusterSpec spec(SharedStorage storage) {
        return ClusterSpec.defaults()
                .withQuorums(property("quorums", "2/2/2"))
                .with("tier2", storage.address().toString());
    }

    private static void measureIdleRequests(MachineCluster cluster, int seconds) throws InterruptedException {
        if (seconds > 0) {
            cluster.run(0, "cluster", "rebalance");
            // The first period is discarded, because it includes the checks that follow a start.
            TimeUnit.SECONDS.sleep(seconds);
            long before = zooKeeperRequests(cluster);
            TimeUnit.SECONDS.sleep(seconds);
            System.out.println("Idle: " + (zooKeeperRequests(cluster) - before) / seconds + " ZooKeeper requests/s");
        }
    }

    private static long zooKeeperRequests(MachineCluster cluster) {
        return cluster.machines().stream()
                .filter(MachineCluster::hasZooKeeper)
                .mapToLong(machine -> Long.parseLong(
                        cluster.zooKeeperStatus(machine, "Received").orElseThrow()))
                .sum();
    }

    private void runPlan(List<String> plan) throws Exception {
        oracle.awaitHealed();
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(Long.getLong("headrace.faults.limit", 24 * 60));
        for (int round = 0;
                round < Integer.getInteger(PROPERTIES + "count", plan.size()) && System.nanoTime() < end;
                round++) {
            runRound(plan.get(round % plan.size()));
            for (Machine machine : cluster.machines()) {
                machine.repair();
            }
            cluster.start(cluster.machines());
            oracle.awaitHealed();
        }
    }

    private void runRound(String fault) throws Exception {
        ClusterView before = oracle.view();
        Machine victim = selectVictim(fault, before);
        String label = "%s %s on %s (%s, %d partitions)"
                .formatted(
                        Instant.now().truncatedTo(ChronoUnit.MILLIS),
                        fault,
                        victim.name(),
                        roleOf(victim),
                        Collections.frequency(before.owners().values(), victim.name()));
        oracle.beginRound();
        try {
            faults.named(fault).inject(victim);
        } catch (AssertionError e) {
            failures++;
            oracle.observe("FAILED: " + e.getMessage());
        }
        ClusterView after = oracle.view();
        cluster.machinesExcept(victim).stream()
                .map(Machine::name)
                .filter(node -> after.incarnationOf(node) != before.incarnationOf(node))
                .forEach(node -> oracle.observe(node + " lost its session"));
        System.out.println(label + ": " + oracle.observations());
    }

    /** Prefers a machine with partitions. A node has none for two minutes after several failures. */
    private Machine selectVictim(String fault, ClusterView view) {
        List<Machine> candidates = new ArrayList<>(cluster.machines());
        if (fault.matches(".*-(leader|follower)")) {
            candidates.removeIf(machine -> !fault.endsWith(roleOf(machine)));
        }
        Collections.shuffle(candidates, random);
        return candidates.stream()
                .filter(machine -> view.owners().containsValue(machine.name()))
                .findFirst()
                .orElse(candidates.get(0));
    }

    private String roleOf(Machine machine) {
        return cluster.zooKeeperStatus(machine, "Mode").orElse("no ZooKeeper");
    }
}
