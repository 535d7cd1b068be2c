/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.platform.DaemonThreads;
import io.headrace.verticles.cluster.ClusterView;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** The machine faults, each with its expectations. The campaign repairs and restarts the machines afterwards. */
final class MachineFaults {
    private static final String LOST_BOOKIE = "bookie_(unresponsive|missing)";
    private static final Duration SLOW_SYNC = Duration.ofSeconds(1);
    private static final Duration SHARED_FAULT_TIME = Duration.ofSeconds(20);
    private static final int BUSY_THREADS_PER_CPU = 4;

    interface Injector {
        void inject(Machine victim) throws Exception;
    }

    private final MachineCluster cluster;
    private final MachineOracle oracle;
    private final SharedStorage storage;

    MachineFaults(MachineCluster cluster, MachineOracle oracle, SharedStorage storage) {
        this.cluster = cluster;
        this.oracle = oracle;
        this.storage = storage;
    }

    Injector named(String name) {
        return switch (name) {
            case "killed-node" -> this::killNode;
            case "vanished", "vanished-leader", "vanished-follower" -> this::vanishAndReturnElsewhere;
            case "suspended", "suspended-leader", "suspended-follower" -> this::suspend;
            case "cloned" -> this::cloneWhileRunning;
            case "replaced" -> this::replaceWhileSuspended;
            case "no-inbound" -> victim -> loseTraffic(victim, "input", "iif eth0");
            case "no-outbound" -> victim -> loseTraffic(victim, "output", "oif eth0");
            case "no-bookies" -> this::cutOffFromBookies;
            case "no-storage" -> this::cutOffFromStorage;
            case "slow-disk" -> this::slowDownDisk;
            case "hung-disk" -> this::hangDisk;
            case "lost-bookie" -> this::loseBookie;
            case "power-failure" -> this::failPower;
            case "all-no-bookies" -> victim -> cutAllOffFromBookies();
            case "all-no-storage" -> victim -> loseSessionsDuringStorageOutage();
            case "cpu-overload" -> victim -> overloadCpus();
            default ->
                throw new IllegalArgumentException("unknown fault " + name + "; see docs/reference/fault-testing.md");
        };
    }

    private void killNode(Machine victim) throws Exception {
        victim.powerOff();
        oracle.awaitProgress();
    }

    private void vanishAndReturnElsewhere(Machine victim) throws Exception {
        victim.isolate();
        victim.powerOff();
        oracle.awaitProgress();
        oracle.awaitReport(victim, LOST_BOOKIE);
        cluster.replaceWith(new Machine(victim.name(), victim.directory()));
        cluster.start(cluster.machines());
        oracle.awaitHealed();
        // Without another bookie, writes depend on the new address.
        cluster.machinesExcept(victim).get(0).signal("STOP");
        oracle.awaitAllKeys();
    }

    private void suspend(Machine victim) throws Exception {
        victim.isolate();
        victim.signal("STOP");
        oracle.awaitProgress();
        oracle.awaitReport(victim, LOST_BOOKIE);
    }

    private void cloneWhileRunning(Machine victim) throws Exception {
        victim.signal("STOP");
        try (Machine clone = cluster.copy(victim)) {
            victim.signal("CONT");
            oracle.awaitHealed();
            cluster.launch(clone);
            awaitRejected(clone);
            oracle.awaitProgress();
        }
    }

    private void replaceWhileSuspended(Machine victim) throws Exception {
        suspend(victim);
        try (victim) {
            cluster.replaceWith(cluster.copy(victim));
            cluster.start(cluster.machines());
            victim.repair();
            awaitRejected(victim);
        }
    }

    private void awaitRejected(Machine duplicate) throws Exception {
        oracle.await("the duplicate exits", () -> !duplicate.process().isAlive());
        assertThat(duplicate.process().toString()).containsAnyOf("copy of", "is a clone", "has been replaced");
    }

    private void loseTraffic(Machine victim, String hook, String match) throws Exception {
        victim.drop(hook, match);
        oracle.awaitProgress();
        oracle.awaitReport(victim, LOST_BOOKIE);
    }

    private void cutOffFromBookies(Machine victim) throws Exception {
        victim.drop("output", "tcp dport 3181");
        oracle.awaitProgress();
        oracle.awaitReport(victim, "bookies_unreachable");
    }

    private void cutOffFromStorage(Machine victim) throws Exception {
        dropStorageTraffic(victim);
        oracle.awaitEvacuated(victim);
        oracle.awaitProgress();
        assertThat(oracle.problems())
                .anyMatch(problem -> problem.kind().equals("storage_fails")
                        && problem.subject().startsWith(victim.name()));
    }

    private void dropStorageTraffic(Machine machine) throws Exception {
        machine.drop(
                "output",
                "ip daddr " + Machine.HUB + " tcp dport "
                        + storage.hdfs().address().getPort());
    }

    private void slowDownDisk(Machine victim) throws Exception {
        victim.delaySyncs(SLOW_SYNC);
        oracle.awaitLatencyBelow(SLOW_SYNC);
        oracle.awaitReport(victim, "bookie_slow");
        oracle.awaitProgress();
    }

    private void hangDisk(Machine victim) throws Exception {
        victim.delaySyncs(Duration.ofHours(1));
        oracle.awaitReport(victim, "bookie_unresponsive");
        oracle.awaitReport(victim, "disk_failing");
        oracle.awaitEvacuated(victim);
        oracle.awaitProgress();
        assertThat(cluster.get(victim, 10081, "/health")).contains("a sync takes more than");
    }

    private void loseBookie(Machine victim) throws Exception {
        List<String> before = reopenedPartitions();
        victim.powerOff();
        oracle.awaitProgress();
        oracle.await("the bookie is missing", () -> reports("bookie_missing"));
        oracle.await("its ledgers are re-replicated", () -> !reports("bookie_missing"));
        assertThat(reopenedPartitions()).as("reopened partitions").isSubsetOf(before);
        assertThat(cluster.run(
                        1,
                        "cluster",
                        "safe-to-stop",
                        cluster.machinesExcept(victim).get(0).name()))
                .contains("too few bookies");
        cluster.run(0, "cluster", "safe-to-stop", victim.name(), "--wait", "1min");
    }

    private boolean reports(String kind) {
        return oracle.problems().stream().anyMatch(problem -> problem.kind().equals(kind));
    }

    private List<String> reopenedPartitions() {
        List<String> samples = cluster.machines().stream()
                .flatMap(machine -> cluster.get(machine, 10081, "/metrics").lines())
                .filter(line -> line.startsWith("headrace_partition_open_attempts"))
                .toList();
        assertThat(samples).isNotEmpty();
        return samples.stream().filter(sample -> !sample.matches(".* [01]\\.0")).toList();
    }

    private void failPower(Machine victim) throws Exception {
        cluster.machines().forEach(machine -> machine.signal("STOP"));
        cluster.machines().forEach(Machine::powerOff);
        cluster.start(cluster.machinesExcept(victim));
        long restarted = System.nanoTime();
        // Recovery needs the missing bookie only if it held an open ledger.
        oracle.await(
                "the cluster serves, or names the awaited bookie",
                () -> reports("bookie_awaited") || oracle.hasWrittenSince(restarted));
        if (reports("bookie_awaited")) {
            assertThat(cluster.run(1, "doctor"))
                    .contains("only the bookie at " + victim.name(), "headrace cluster recover");
            cluster.run(0, "cluster", "recover");
            oracle.observe("needed cluster recover");
        }
        oracle.awaitProgress();
    }

    private void cutAllOffFromBookies() throws Exception {
        assertNothingMovesDuring(
                () -> {
                    for (Machine machine : cluster.machines()) {
                        machine.drop("output", "tcp dport 3181");
                    }
                },
                () -> {
                    for (Machine machine : cluster.machines()) {
                        machine.repair();
                    }
                });
    }

    private void overloadCpus() throws Exception {
        AtomicBoolean isBusy = new AtomicBoolean(true);
        assertNothingMovesDuring(
                () -> {
                    for (int i = 0;
                            i < BUSY_THREADS_PER_CPU * Runtime.getRuntime().availableProcessors();
                            i++) {
                        DaemonThreads.create("busy", () -> {
                                    while (isBusy.get()) {
                                        Thread.onSpinWait();
                                    }
                                })
                                .start();
                    }
                },
                () -> isBusy.set(false));
    }

    private void assertNothingMovesDuring(Workload.Work begin, Workload.Work end) throws Exception {
        ClusterView before = oracle.view();
        try {
            begin.run();
            long start = System.nanoTime();
            oracle.await(
                    "the fault ends",
                    () -> isUnchanged(before) && System.nanoTime() - start > SHARED_FAULT_TIME.toNanos());
        } finally {
            end.run();
        }
        oracle.await(
                "all problems clear",
                () -> isUnchanged(before) && oracle.problems().isEmpty());
        oracle.awaitProgress();
    }

    /** Fails if a partition has moved, unless an earlier round's flapping node was due to get its share back. */
    private boolean isUnchanged(ClusterView before) {
        ClusterView view = oracle.view();
        assertThat(view.incarnations()).isEqualTo(before.incarnations());
        if (view.assignment().flappingWarnings().equals(before.assignment().flappingWarnings())) {
            assertThat(view.owners()).isEqualTo(before.owners());
        }
        return true;
    }

    private void loseSessionsDuringStorageOutage() throws Exception {
        eventually("a checkpoint exists", () -> !storage.list("checkpoints/checkpoints/segments-*/*.manifest")
                .isEmpty());
        for (Machine machine : cluster.machines()) {
            dropStorageTraffic(machine);
        }
        oracle.await("the outage is reported", () -> reports("storage_fails"));
        oracle.beginRound();
        for (Machine machine : cluster.machines()) {
            machine.drop("output", "tcp dport 2181");
        }
        oracle.await("all sessions expire", () -> oracle.view().nodes().isEmpty());
        for (Machine machine : cluster.machines()) {
            machine.repair();
            dropStorageTraffic(machine);
        }
        oracle.awaitWrites();
        oracle.await("all partitions serve", () -> !reports("partition_unavailable") && !reports("partition_unowned"));
    }
}
