/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.net.TestPorts;
import io.headrace.testkit.process.ClusterLayout.Grouping;
import io.headrace.testkit.process.TestMember.Kind;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs a {@link ClusterSpec} from the packaged distribution, in a {@link ClusterLayout} and on a {@link ClusterNetwork}. Methods
 * that take a server act on the process in which it runs. All calls block on the test's thread.
 */
public class ProcessCluster implements AutoCloseable {
    private static final int ZOOKEEPER_PORTS = 3;

    private final ClusterSpec spec;
    private final ClusterLayout layout;
    private final ClusterNetwork network;
    private final String javaOptions;
    private final Path logs;
    private final Map<TestMember, List<Integer>> ports = new HashMap<>();
    private final Map<TestMember, Map<String, String>> settings = new HashMap<>();
    private final Map<TestMember, ServerProcess> processes = new LinkedHashMap<>();

    /**
     * Chooses ports and settings, but starts nothing.
     *
     * @param javaOptions additional JVM options for all processes and commands
     */
    protected ProcessCluster(
            ClusterSpec spec, ClusterLayout layout, ClusterNetwork network, String javaOptions, Path data, Path logs) {
        this.spec = spec;
        this.layout = layout;
        this.network = network;
        this.javaOptions = "-Xms64m -Xmx512m " + javaOptions;
        this.logs = logs;
        for (TestMember member : layout.members()) {
            int count = switch (member.kind()) {
                case ZOOKEEPER -> ZOOKEEPER_PORTS;
                case BOOKIE -> 1;
                case NODE -> ClusterSpec.PORTS.size();
            };
            ports.put(member, Stream.generate(TestPorts::next).limit(count).toList());
        }
        layout.processes().forEach(process -> settings.put(process, createSettings(process, data)));
    }

    /** Starts three machines, each with ZooKeeper, a bookie and a node in one process, and waits until they are ready. */
    public static ProcessCluster start(ClusterSpec spec, Path data, Path logs) {
        return start(spec, ClusterLayout.machines(ClusterLayout.MEMBERS), data, logs);
    }

    /** Starts all processes of a layout, and waits until they are ready. */
    public static ProcessCluster start(ClusterSpec spec, ClusterLayout layout, Path data, Path logs) {
        ProcessCluster cluster = new ProcessCluster(spec, layout, ClusterNetwork.LOOPBACK, "", data, logs);
        try {
            cluster.start(layout.processes());
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private Map<String, String> createSettings(TestMember process, Path data) {
        Map<String, String> result = spec.nodeSettings(process.host(), data, "");
        List<TestMember> members = layout.membersOf(process);
        boolean hasZooKeeper = members.get(0).kind() == Kind.ZOOKEEPER;
        if (hasZooKeeper || layout.grouping() == Grouping.MACHINES) {
            result.put("members", addresses(ZOOKEEPER_PORTS, network::hostOf));
            result.put("member-id", Integer.toString(hasZooKeeper ? process.number() + 1 : 0));
        } else {
            result.put("zookeeper", addresses(1, network::hostOf));
        }
        if (layout.grouping() != Grouping.MACHINES) {
            result.put(
                    "roles",
                    members.stream().map(member -> member.kind().role()).collect(Collectors.joining(",")));
        }
        for (TestMember member : members) {
            List<String> names = switch (member.kind()) {
                case ZOOKEEPER -> List.of();
                case BOOKIE -> List.of("bookie-port");
                case NODE -> ClusterSpec.PORTS;
            };
            for (int i = 0; i < names.size(); i++) {
                result.put(names.get(i), portsOf(member).get(i).toString());
            }
        }
        result.put("bookie-http-port", "0");
        result.putAll(spec.deviations());
        return result;
    }

    private String addresses(int portCount, Function<TestMember, String> hosts) {
        return layout.members(Kind.ZOOKEEPER).stream()
                .map(server -> portsOf(server).stream()
                        .limit(portCount)
                        .map(String::valueOf)
                        .collect(Collectors.joining(":", hosts.apply(layout.processOf(server)) + ":", "")))
                .collect(Collectors.joining(","));
    }

    public final ClusterLayout layout() {
        return layout;
    }

    /** Returns ZooKeeper's client, quorum and election ports, a bookie's port, or a node's {@link ClusterSpec#PORTS}. */
    public final List<Integer> portsOf(TestMember member) {
        return Objects.requireNonNull(ports.get(member));
    }

    /** Returns the settings with which a process next starts. The caller may change them. */
    public final Map<String, String> settingsOf(TestMember member) {
        return Objects.requireNonNull(settings.get(layout.processOf(member)));
    }

    /** Returns the ZooKeeper connect string for the test. */
    public final String zooKeeper() {
        return addresses(1, network::externalHostOf);
    }

    /** Returns {@code host:port} of one of a node's {@link ClusterSpec#PORTS}, for the test. */
    public final String addressOf(TestMember node, String portSetting) {
        return network.externalHostOf(node) + ":" + settingsOf(node).get(portSetting);
    }

    /** Returns a plaintext URI that lists all controllers. */
    public final URI controller() {
        return URI.create(layout.members(Kind.NODE).stream()
                .map(node -> addressOf(node, "controller-port"))
                .collect(Collectors.joining(",", "tcp://", "")));
    }

    /** Returns the latest process of a server. */
    public final ServerProcess process(TestMember member) {
        return Objects.requireNonNull(processes.get(layout.processOf(member)), member + " has not been started");
    }

    /** Returns the latest process of each node. */
    public final List<ServerProcess> nodes() {
        return layout.members(Kind.NODE).stream().map(this::process).toList();
    }

    /** Returns the processes that have been started and not {@linkplain #powerOff powered off}. */
    public final List<TestMember> startedProcesses() {
        return List.copyOf(processes.keySet());
    }

    /** Starts stopped processes with their previous data and ports, one kind after the other, and waits until they are ready. */
    public final void start(List<TestMember> members) {
        for (Kind kind : Kind.values()) {
            List<TestMember> group =
                    members.stream().filter(member -> member.kind() == kind).toList();
            group.forEach(this::launch);
            group.forEach(this::awaitServing);
        }
    }

    /** Like {@link #start(List)}, for the nodes with the given numbers. */
    public final void restart(int... nodes) {
        start(IntStream.of(nodes).mapToObj(TestMember::node).toList());
    }

    /** Starts a stopped process without waiting for it. */
    public final ServerProcess launch(TestMember member) {
        TestMember process = layout.processOf(member);
        processes.put(
                process,
                launch(process, settingsOf(process), (all, command) -> network.configure(process, all, command)));
        return process(process);
    }

    /**
     * Starts a second process with the settings of a server. The caller must stop it.
     *
     * @param placement replaces {@link ClusterNetwork#configure}
     */
    public final ServerProcess launchDuplicate(
            TestMember member, BiConsumer<Map<String, String>, ProcessBuilder> placement) {
        return launch(member, new HashMap<>(settingsOf(member)), placement);
    }

    private ServerProcess launch(
            TestMember process,
            Map<String, String> options,
            BiConsumer<Map<String, String>, ProcessBuilder> placement) {
        ProcessBuilder command = ServerProcess.command(javaOptions, List.of("server"));
        placement.accept(options, command);
        command.command().addAll(ClusterSpec.toOptions(options));
        return ServerProcess.start(command, logs, process.host());
    }

    /** Waits until a server is ready. */
    public void awaitServing(TestMember member) {
        process(member).awaitReady();
    }

    /** Kills a process, which then no longer counts as started. */
    public final void powerOff(TestMember member) {
        disown(member).kill();
    }

    /** Gives up a running process, which the caller must stop. It then no longer counts as started. */
    public final ServerProcess disown(TestMember member) {
        ServerProcess process = process(member);
        processes.remove(layout.processOf(member));
        return process;
    }

    /** Runs a subcommand of {@code headrace cluster}, which must succeed, and returns its output. */
    public final String command(String... words) throws InterruptedException {
        return run(0, Stream.concat(Stream.of("cluster"), Stream.of(words)).toArray(String[]::new))
                .output();
    }

    /** Runs {@code headrace} with the address of ZooKeeper, checks its exit code and returns the finished process. */
    public final ServerProcess run(int exitCode, String... words) throws InterruptedException {
        List<String> arguments = new ArrayList<>(List.of(words));
        arguments.add("--zookeeper=" + zooKeeper());
        ProcessBuilder command = ServerProcess.command(javaOptions, arguments);
        command.environment()
                .put("HEADRACE_CLUSTER_CERTIFICATE", spec.deviations().getOrDefault("cluster-certificate", ""));
        try (ServerProcess process = ServerProcess.start(command, logs, "command")) {
            assertThat(process.awaitExit()).as(process::toString).isEqualTo(exitCode);
            return process;
        }
    }

    @Override
    public void close() {
        processes.values().forEach(ServerProcess::kill);
        network.close();
    }
}
