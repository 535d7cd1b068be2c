/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.process;

import io.headrace.testkit.net.TestPorts;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Runs a {@link ClusterSpec} from the packaged distribution. Its nodes are named {@code node-0}, {@code node-1} and so on. */
public final class ProcessCluster implements AutoCloseable {
    private static final String LOOPBACK = "127.0.0.1";
    private static final int MEMBERS = 3;

    private final ClusterSpec spec;
    private final Path data;
    private final Path logs;
    private final String members;
    private final List<ServerProcess> storage = new ArrayList<>();
    private final List<ServerProcess> nodes = new ArrayList<>();
    private final List<Map<String, String>> nodeSettings = new ArrayList<>();

    private ProcessCluster(ClusterSpec spec, int memberCount, Path data, Path logs) {
        this.spec = spec;
        this.data = data;
        this.logs = logs;
        this.members = ClusterSpec.members(Collections.nCopies(memberCount, LOOPBACK));
    }

    /** Starts three members, each with ZooKeeper, a bookie and a node in one process, and waits until they are ready. */
    public static ProcessCluster start(ClusterSpec spec, Path data, Path logs) {
        ProcessCluster cluster = new ProcessCluster(spec, MEMBERS, data, logs);
        return cluster.startAll(() -> IntStream.range(0, MEMBERS).forEach(i -> cluster.addMachine(i + 1)));
    }

    /**
     * Starts nodes beside one process with ZooKeeper and a bookie, and waits until they are ready. This costs less, and
     * any node can stay down. The specification must have the quorums 1/1/1.
     */
    public static ProcessCluster startWithSeparateRoles(ClusterSpec spec, int nodeCount, Path data, Path logs) {
        ProcessCluster cluster = new ProcessCluster(spec, 1, data, logs);
        return cluster.startAll(() -> {
            Map<String, String> settings = cluster.memberSettings("storage", 1);
            settings.putAll(Map.of("roles", "zookeeper,bookie", "bookie-http-port", "0"));
            cluster.storage.add(cluster.launch(settings));
            cluster.storage.get(0).awaitReady();
            for (int i = 0; i < nodeCount; i++) {
                cluster.addNode(spec.nodeSettings("node-" + i, data, cluster.zooKeeper()));
            }
        });
    }

    private ProcessCluster startAll(Runnable launcher) {
        try {
            launcher.run();
            nodes.forEach(ServerProcess::awaitReady);
            return this;
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Starts a process with the cluster's member list, without waiting for it. The ID 0 adds an unlisted machine. */
    public ServerProcess addMachine(int memberId) {
        return addNode(memberSettings("node-" + nodes.size(), memberId));
    }

    private Map<String, String> memberSettings(String name, int memberId) {
        Map<String, String> settings = spec.nodeSettings(name, data, "");
        settings.put("members", members);
        settings.put("member-id", Integer.toString(memberId));
        settings.put("bookie-port", Integer.toString(TestPorts.next()));
        return settings;
    }

    private ServerProcess addNode(Map<String, String> settings) {
        nodeSettings.add(settings);
        nodes.add(launch(settings));
        return nodes.get(nodes.size() - 1);
    }

    private ServerProcess launch(Map<String, String> settings) {
        List<String> arguments = new ArrayList<>(List.of("server"));
        arguments.addAll(ClusterSpec.toOptions(settings));
        return ServerProcess.start("-Xms64m -Xmx512m", logs, arguments.toArray(String[]::new));
    }

    /** Returns the ZooKeeper connect string. */
    public String zooKeeper() {
        return members.replaceAll(":[0-9]+:[0-9]+(,|$)", "$1");
    }

    /** Returns the settings with which a node's process next starts. The caller may change them. */
    public Map<String, String> settingsOf(int node) {
        return nodeSettings.get(node);
    }

    /** Returns a plaintext URI that lists all controllers. */
    public URI controller() {
        return URI.create(nodeSettings.stream()
                .map(settings -> "127.0.0.1:" + settings.get("controller-port"))
                .collect(Collectors.joining(",", "tcp://", "")));
    }

    /** Returns the latest process of each node. */
    public List<ServerProcess> nodes() {
        return List.copyOf(nodes);
    }

    /** Restarts nodes that were killed, with the same data and ports, and waits until they are ready. */
    public void restart(int... killed) {
        IntStream.of(killed).forEach(this::relaunch);
        IntStream.of(killed).forEach(node -> nodes.get(node).awaitReady());
    }

    /** Like {@link #restart}, but does not wait. */
    public ServerProcess relaunch(int node) {
        nodes.set(node, launch(nodeSettings.get(node)));
        return nodes.get(node);
    }

    /** Runs a subcommand of {@code headrace cluster}, which must succeed, and returns its output. */
    public String command(String... words) throws InterruptedException {
        List<String> arguments = new ArrayList<>(List.of("cluster"));
        arguments.addAll(List.of(words));
        arguments.addAll(List.of("--members", members));
        arguments.add("--cluster-certificate=" + spec.deviations().getOrDefault("cluster-certificate", ""));
        try (ServerProcess process = ServerProcess.start(logs, arguments.toArray(String[]::new))) {
            if (process.awaitExit() != 0) {
                throw new IllegalStateException("headrace " + arguments + " failed:\n" + process);
            }
            return process.output();
        }
    }

    @Override
    public void close() {
        nodes.forEach(ServerProcess::kill);
        storage.forEach(ServerProcess::kill);
    }
}
