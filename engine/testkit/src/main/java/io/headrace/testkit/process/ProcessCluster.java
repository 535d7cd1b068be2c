/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.process;

import io.headrace.testkit.net.TestPorts;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Runs a {@link ClusterSpec} from the packaged distribution: one ZooKeeper server, the required bookies, and nodes. */
public final class ProcessCluster implements AutoCloseable {
    private final ClusterSpec spec;
    private final Path data;
    private final Path logs;
    private final int zooKeeperPort = TestPorts.next();
    private final List<ServerProcess> storage = new ArrayList<>();
    private final List<ServerProcess> nodes = new ArrayList<>();
    private final List<Map<String, String>> nodeSettings = new ArrayList<>();

    private ProcessCluster(ClusterSpec spec, Path data, Path logs) {
        this.spec = spec;
        this.data = data;
        this.logs = logs;
    }

    /** Starts a cluster and waits until it is ready. Its nodes are named {@code node-0}, {@code node-1} and so on. */
    public static ProcessCluster start(ClusterSpec spec, int nodeCount, Path data, Path logs) {
        ProcessCluster cluster = new ProcessCluster(spec, data, logs);
        try {
            cluster.startAll(nodeCount);
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private void startAll(int nodeCount) {
        startStorage("zookeeper", Map.of("port", Integer.toString(zooKeeperPort)));
        for (int i = 0; i < spec.ensembleSize(); i++) {
            startStorage(
                    "bookie",
                    Map.of(
                            "port",
                            Integer.toString(TestPorts.next()),
                            "bookie-http-port",
                            "0",
                            "zookeeper",
                            zooKeeper()));
        }
        for (int i = 0; i < nodeCount; i++) {
            nodeSettings.add(spec.nodeSettings("node-" + i, data, zooKeeper()));
            nodes.add(launch("server", nodeSettings.get(i)));
        }
        nodes.forEach(ServerProcess::awaitReady);
    }

    private void startStorage(String command, Map<String, String> addresses) {
        Map<String, String> settings = new HashMap<>(spec.deviations());
        settings.keySet().retainAll(List.of("security", "cluster-certificate"));
        settings.putAll(addresses);
        settings.put("data", data.resolve(command + "-" + storage.size()).toString());
        ServerProcess process = launch(command, settings);
        storage.add(process);
        process.awaitReady();
    }

    private ServerProcess launch(String command, Map<String, String> settings) {
        List<String> arguments = new ArrayList<>(List.of(command));
        arguments.addAll(ClusterSpec.toOptions(settings));
        // The C2 compiler pays off only for password hashing.
        String javaOptions = "-Xms64m -Xmx512m" + (settings.containsKey("security") ? "" : " -XX:TieredStopAtLevel=1");
        return ServerProcess.start(javaOptions, logs, arguments.toArray(String[]::new));
    }

    private String zooKeeper() {
        return "127.0.0.1:" + zooKeeperPort;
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
        for (int node : killed) {
            nodes.set(node, launch("server", nodeSettings.get(node)));
        }
        for (int node : killed) {
            nodes.get(node).awaitReady();
        }
    }

    /** Runs a subcommand of {@code headrace cluster}, which must succeed, and returns its output. */
    public String command(String name) throws InterruptedException {
        try (ServerProcess process = ServerProcess.start(logs, "cluster", name, "--zookeeper", zooKeeper())) {
            if (process.awaitExit() != 0) {
                throw new IllegalStateException("headrace cluster " + name + " failed:\n" + process);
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
