/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.platform.AtomicFileWriter;
import io.headrace.platform.DaemonThreads;
import io.headrace.server.DirectoryTrees;
import io.headrace.server.cluster.FaultType.Context;
import io.headrace.server.cluster.FaultType.Layer;
import io.headrace.server.cluster.FaultType.Steps;
import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.testkit.process.TestMember;
import io.headrace.testkit.process.TestMember.Kind;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.cluster.NodeFault;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/** The faults of machines in a {@link NamespaceNetwork}, each with its expectations. An instance serves one round. */
final class MachineFaults {
    /** Suffix of the faults that need HDFS. */
    static final String NO_STORAGE = "no-storage";

    private static final String LOST_BOOKIE = "bookie_(unresponsive|missing)";
    private static final Duration SLOW_SYNC = Duration.ofSeconds(1);
    private static final Duration SHARED_FAULT_TIME = Duration.ofSeconds(20);
    private static final Duration ZOOKEEPER_OUTAGE = Duration.ofSeconds(10);
    private static final int BUSY_THREADS_PER_CPU = 4;

    private interface Injector {
        void inject(MachineFaults round) throws Exception;
    }

    private final ObservedCluster cluster;
    private final NamespaceNetwork network;
    private final MachineOracle oracle;
    private final List<TestMember> machines;
    private final TestMember victim;

    private MachineFaults(String fault, Context context) {
        this.cluster = context.cluster();
        this.oracle =
                context.oracle().orElseThrow(() -> new IllegalStateException(fault + " needs network namespaces"));
        this.network = (NamespaceNetwork) cluster.network();
        this.machines = cluster.layout().processes();
        this.victim = selectVictim(fault, context.random());
    }

    static List<FaultType> all() {
        return List.of(
                fault("killed", MachineFaults::kill),
                fault("vanished-leader", MachineFaults::vanishAndReturnElsewhere),
                fault("vanished-follower", MachineFaults::vanishAndReturnElsewhere),
                fault("destroyed-leader", MachineFaults::destroy),
                fault("destroyed-follower", MachineFaults::destroy),
                fault("suspended-leader", MachineFaults::suspend),
                fault("suspended-follower", MachineFaults::suspend),
                fault("cloned", MachineFaults::cloneWhileRunning),
                fault("replaced", MachineFaults::replaceWhileSuspended),
                fault("no-inbound-leader", round -> round.loseTraffic("input", "iif eth0")),
                fault("no-inbound-follower", round -> round.loseTraffic("input", "iif eth0")),
                fault("no-outbound", round -> round.loseTraffic("output", "oif eth0")),
                fault("no-connections", MachineFaults::blockIncomingConnections),
                fault("firewalled-leader", MachineFaults::blockAllPorts),
                fault("broken-link", MachineFaults::breakLink),
                fault("no-bookies", MachineFaults::cutOffFromBookies),
                fault(NO_STORAGE, MachineFaults::cutOffFromStorage),
                fault("slow-disk", MachineFaults::slowDownDisk),
                fault("hung-disk", MachineFaults::hangDisk),
                fault("lost-bookie", MachineFaults::loseBookie),
                fault("power-failure", MachineFaults::failPower),
                fault("all-rebooted", MachineFaults::rebootAll),
                fault("all-no-bookies", MachineFaults::cutAllOffFromBookies),
                fault("all-no-zookeeper", MachineFaults::cutAllOffFromZooKeeper),
                fault("all-" + NO_STORAGE, MachineFaults::loseSessionsDuringStorageOutage),
                fault("restarted-" + NO_STORAGE, MachineFaults::restartDuringStorageOutage),
                fault("cpu-overload", MachineFaults::overloadCpus));
    }

    private static FaultType fault(String name, Injector injector) {
        return new FaultType(name, Layer.MACHINE, context -> {
            MachineFaults round = new MachineFaults(name, context);
            return new Steps(() -> context.note().accept(round.observe(name, injector)), () -> {}, round::repair);
        });
    }

    /** Prefers a machine with partitions. A node has none for two minutes after several failures. */
    private TestMember selectVictim(String fault, Random random) {
        List<TestMember> candidates = new ArrayList<>(machines);
        if (fault.equals("broken-link")) {
            candidates.removeIf(machine -> roleOf(machine).equals("leader"));
        }
        if (fault.matches(".*-(leader|follower)")) {
            candidates.removeIf(machine -> !fault.endsWith(roleOf(machine)));
        }
        Collections.shuffle(candidates, random);
        ClusterView view = cluster.view();
        return candidates.stream()
                .filter(machine -> view.owners().containsValue(machine.host()))
                .findFirst()
                .orElse(candidates.get(0));
    }

    private String roleOf(TestMember machine) {
        return machine.number() < ClusterLayout.MEMBERS
                ? cluster.modeOf(TestMember.zooKeeper(machine.number())).orElse("unavailable")
                : "no ZooKeeper";
    }

    private String observe(String fault, Injector injector) throws Exception {
        ClusterView before = cluster.view();
        String label = "%s (%s, %d partitions): "
                .formatted(
                        victim,
                        roleOf(victim),
                        Collections.frequency(before.owners().values(), victim.host()));
        oracle.beginRound();
        try {
            injector.inject(this);
        } catch (AssertionError e) {
            oracle.fail(fault, e);
        }
        ClusterView after = cluster.view();
        others().stream()
                .map(TestMember::host)
                .filter(node -> after.incarnationOf(node) != before.incarnationOf(node))
                .forEach(node -> oracle.observe(node + " lost its session"));
        return label + oracle.observations();
    }

    private void repair() throws Exception {
        for (TestMember machine : machines) {
            network.machineOf(machine).repair();
        }
        cluster.startedProcesses().stream()
                .map(cluster::process)
                .filter(ServerProcess::isAlive)
                .forEach(process -> process.signal("CONT"));
        startMissing(machines);
    }

    private void startMissing(List<TestMember> targets) {
        cluster.start(targets.stream()
                .filter(machine -> !cluster.startedProcesses().contains(machine))
                .toList());
    }

    private List<TestMember> others() {
        return machines.stream().filter(machine -> !machine.equals(victim)).toList();
    }

    private void kill() throws Exception {
        cluster.powerOff(victim);
        oracle.awaitProgress();
    }

    private void vanish() throws Exception {
        network.machineOf(victim).isolate();
        cluster.powerOff(victim);
        oracle.awaitProgress();
        oracle.awaitReport(victim, LOST_BOOKIE);
    }

    /** Neither the address nor the disk returns. A new machine takes the host name. */
    private void destroy() throws Exception {
        vanish();
        Path disk = network.machineOf(victim).directory();
        DirectoryTrees.delete(disk);
        network.replace(victim, new Machine(disk));
    }

    private void vanishAndReturnElsewhere() throws Exception {
        vanish();
        network.replace(victim, new Machine(network.machineOf(victim).directory()));
        startMissing(machines);
        cluster.awaitHealed();
        // Without another bookie, writes depend on the new address.
        cluster.process(others().get(0)).signal("STOP");
        oracle.awaitAllKeys();
    }

    private void suspend() throws Exception {
        network.machineOf(victim).isolate();
        cluster.process(victim).signal("STOP");
        oracle.awaitProgress();
        oracle.awaitReport(victim, LOST_BOOKIE);
    }

    private void cloneWhileRunning() throws Exception {
        cluster.process(victim).signal("STOP");
        try (Machine copy = network.copy(victim)) {
            cluster.process(victim).signal("CONT");
            cluster.awaitHealed();
            try (ServerProcess clone = cluster.launchDuplicate(
                    victim, (settings, command) -> network.placeOn(copy, victim, settings, command))) {
                awaitRejected(clone);
            }
            oracle.awaitProgress();
        }
    }

    private void replaceWhileSuspended() throws Exception {
        suspend();
        try (Machine original = network.machineOf(victim);
                ServerProcess suspended = cluster.disown(victim)) {
            network.replace(victim, network.copy(victim));
            startMissing(machines);
            original.repair();
            suspended.signal("CONT");
            awaitRejected(suspended);
        }
    }

    private void awaitRejected(ServerProcess duplicate) throws Exception {
        oracle.await("the duplicate exits", () -> !duplicate.isAlive());
        assertThat(duplicate.toString()).containsAnyOf("copy of", "is a clone", "has been replaced");
    }

    private void loseTraffic(String hook, String match) throws Exception {
        network.machineOf(victim).drop(hook, match);
        oracle.awaitProgress();
        oracle.awaitReport(victim, LOST_BOOKIE);
    }

    /** The machine's own connections work, so it takes part in ZooKeeper's elections. */
    private void blockAllPorts() throws Exception {
        blockPorts(cluster.layout().membersOf(victim));
    }

    /** The node keeps its session, because its own connections work. */
    private void blockIncomingConnections() throws Exception {
        blockPorts(List.of(TestMember.node(victim.number())));
    }

    private void blockPorts(List<TestMember> roles) throws Exception {
        String ports = roles.stream()
                .flatMap(role -> cluster.portsOf(role).stream())
                .map(String::valueOf)
                .collect(Collectors.joining(", "));
        network.machineOf(victim).drop("input", "iif eth0 tcp dport { " + ports + " }");
        oracle.awaitProgress();
        oracle.awaitReport(victim, "node_isolated");
        assertThat(cluster.view().owners()).doesNotContainValue(victim.host());
    }

    private void breakLink() throws Exception {
        Machine machine = network.machineOf(victim);
        // A ZooKeeper follower needs its link to the leader.
        String peer = others().stream()
                .filter(other -> !roleOf(other).equals("leader"))
                .map(other -> network.machineOf(other).address())
                .findFirst()
                .orElseThrow();
        assertNothingMovesDuring(
                () -> {
                    machine.drop("input", "ip saddr " + peer);
                    machine.drop("output", "ip daddr " + peer);
                    oracle.awaitProgress();
                },
                machine::repair);
    }

    private void cutAllOffFromZooKeeper() throws Exception {
        ClusterView before = cluster.view();
        long start = System.nanoTime();
        for (TestMember machine : machines) {
            dropRequests(machine, Kind.ZOOKEEPER);
        }
        oracle.await("the outage ends", () -> System.nanoTime() - start > ZOOKEEPER_OUTAGE.toNanos());
        for (TestMember machine : machines) {
            network.machineOf(machine).repair();
        }
        oracle.awaitWritesAfterRepair();
        oracle.awaitProgress();
        if (cluster.view()
                .assignment()
                .flappingWarnings()
                .equals(before.assignment().flappingWarnings())) {
            assertThat(cluster.view().owners()).isEqualTo(before.owners());
        }
    }

    private void cutOffFromBookies() throws Exception {
        dropRequests(victim, Kind.BOOKIE);
        oracle.awaitProgress();
        oracle.awaitReport(victim, "bookies_unreachable");
    }

    /** Also affects the server on the same machine. */
    private void dropRequests(TestMember machine, Kind servers) throws Exception {
        for (TestMember server : cluster.members(servers)) {
            network.machineOf(machine)
                    .drop("output", "tcp dport " + cluster.portsOf(server).get(0));
        }
    }

    private void cutOffFromStorage() throws Exception {
        dropStorageTraffic(victim);
        oracle.awaitEvacuated(victim);
        oracle.awaitProgress();
        assertThat(oracle.problems())
                .anyMatch(problem -> problem.kind().equals("storage_fails")
                        && problem.subject().startsWith(victim.host()));
    }

    private void dropStorageTraffic(TestMember machine) throws Exception {
        network.machineOf(machine)
                .drop(
                        "output",
                        "ip daddr " + Machine.HUB + " tcp dport "
                                + cluster.storage().hdfs().address().getPort());
    }

    private void slowDownDisk() throws Exception {
        network.machineOf(victim).delaySyncs(SLOW_SYNC);
        oracle.awaitLatencyBelow(SLOW_SYNC);
        oracle.awaitReport(victim, "bookie_slow");
        oracle.awaitProgress();
    }

    private void hangDisk() throws Exception {
        network.machineOf(victim).delaySyncs(Duration.ofHours(1));
        oracle.awaitReport(victim, "bookie_unresponsive");
        oracle.awaitReport(victim, "disk_failing");
        oracle.awaitEvacuated(victim);
        oracle.awaitProgress();
        assertThat(cluster.get(victim, "/health")).contains("a sync takes more than");
    }

    private void loseBookie() throws Exception {
        List<String> before = reopenedPartitions();
        cluster.powerOff(victim);
        oracle.awaitProgress();
        oracle.await("the bookie is missing", () -> reports("bookie_missing"));
        oracle.await("its ledgers are re-replicated", () -> !reports("bookie_missing"));
        assertThat(reopenedPartitions()).as("reopened partitions").isSubsetOf(before);
        assertThat(cluster.run(1, "cluster", "safe-to-stop", others().get(0).host())
                        .output())
                .contains("too few bookies");
        cluster.command("safe-to-stop", victim.host(), "--wait", "1min");
    }

    private boolean reports(String kind) {
        return oracle.problems().stream().anyMatch(problem -> problem.kind().equals(kind));
    }

    private List<String> reopenedPartitions() {
        List<String> samples = machines.stream()
                .flatMap(machine -> cluster.get(machine, "/metrics").lines())
                .filter(line -> line.startsWith("headrace_partition_open_attempts"))
                .toList();
        assertThat(samples).isNotEmpty();
        return samples.stream().filter(sample -> !sample.matches(".* [01]\\.0")).toList();
    }

    private void failPower() throws Exception {
        machines.forEach(machine -> cluster.process(machine).signal("STOP"));
        machines.forEach(cluster::powerOff);
        cluster.start(others());
        long restarted = System.nanoTime();
        // Recovery needs the missing bookie only if it held an open ledger.
        oracle.await(
                "the cluster serves, or names the awaited bookie",
                () -> reports("bookie_awaited") || oracle.hasWrittenSince(restarted));
        if (reports("bookie_awaited")) {
            assertThat(cluster.run(1, "doctor").output())
                    .contains("only the bookie at " + victim.host(), "headrace cluster recover");
            cluster.command("recover");
            oracle.observe("needed cluster recover");
        }
        oracle.awaitProgress();
    }

    /** New lock files stand in for a new boot: neither proves that the previous process has exited. */
    private void rebootAll() throws Exception {
        machines.forEach(machine -> cluster.process(machine).signal("STOP"));
        for (TestMember machine : machines) {
            cluster.powerOff(machine);
            for (Kind role : List.of(Kind.BOOKIE, Kind.NODE)) {
                AtomicFileWriter.write(
                        network.machineOf(machine).directory().resolve(Path.of("data", role.role(), "lock")),
                        new byte[0]);
            }
        }
        cluster.start(machines);
        oracle.awaitProgress();
    }

    private void cutAllOffFromBookies() throws Exception {
        assertNothingMovesDuring(
                () -> {
                    for (TestMember machine : machines) {
                        dropRequests(machine, Kind.BOOKIE);
                    }
                },
                () -> {
                    for (TestMember machine : machines) {
                        network.machineOf(machine).repair();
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
        ClusterView before = cluster.view();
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
        ClusterView view = cluster.view();
        assertThat(view.incarnations()).isEqualTo(before.incarnations());
        if (view.assignment().flappingWarnings().equals(before.assignment().flappingWarnings())) {
            assertThat(view.owners()).isEqualTo(before.owners());
        }
        return true;
    }

    private void beginStorageOutage() throws Exception {
        eventually(
                "a checkpoint exists",
                () -> !cluster.storage()
                        .list("checkpoints/checkpoints/segments-*/*.manifest")
                        .isEmpty());
        for (TestMember machine : machines) {
            dropStorageTraffic(machine);
        }
        oracle.await(
                "all nodes report the outage",
                () -> cluster.view().nodes().values().stream()
                        .allMatch(node -> node.faults().contains(NodeFault.STORAGE.label())));
        oracle.beginRound();
    }

    private void restartDuringStorageOutage() throws Exception {
        beginStorageOutage();
        cluster.powerOff(victim);
        startMissing(machines);
        awaitServingWithoutStorage();
    }

    private void loseSessionsDuringStorageOutage() throws Exception {
        beginStorageOutage();
        for (TestMember machine : machines) {
            dropRequests(machine, Kind.ZOOKEEPER);
        }
        oracle.await("all sessions expire", () -> cluster.view().nodes().isEmpty());
        for (TestMember machine : machines) {
            network.machineOf(machine).repair();
            dropStorageTraffic(machine);
        }
        awaitServingWithoutStorage();
    }

    private void awaitServingWithoutStorage() throws Exception {
        oracle.awaitWrites();
        oracle.await("all partitions serve", () -> !reports("partition_unavailable") && !reports("partition_unowned"));
    }
}
