/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import io.headrace.testkit.net.TestPorts;
import io.headrace.testkit.process.ServerProcess;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A small cluster run from the packaged distribution: ZooKeeper, one bookie, and two nodes that can be killed
 * individually.
 */
final class ClusterProcesses implements Server {
    private static final int NODES = 2;
    private static final List<String> PORTS = List.of("--controller-port", "--store-port", "--http-port", "--bus-port");

    private final String name;
    private final Path logs;
    private final Path data;
    private final List<Integer> ports;
    private final List<ServerProcess> storage = new ArrayList<>();
    private final List<ServerProcess> nodes = new ArrayList<>();

    private ClusterProcesses(String name, Path logs) {
        this.name = name;
        this.logs = logs;
        this.data = ServerDirectories.createTemporary(name);
        this.ports =
                Stream.generate(TestPorts::next).limit(2 + NODES * PORTS.size()).toList();
    }

    /** Starts the cluster and waits until it is ready. */
    static ClusterProcesses start(String name, Path logs) {
        ClusterProcesses cluster = new ClusterProcesses(name, logs);
        try {
            cluster.startStorage("zookeeper", 0);
            cluster.startStorage("bookie", 1, "--zookeeper", cluster.zooKeeper());
            for (int i = 0; i < NODES; i++) {
                cluster.nodes.add(cluster.launchNode(i));
            }
            cluster.nodes.forEach(ServerProcess::awaitReady);
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private String zooKeeper() {
        return "127.0.0.1:" + ports.get(0);
    }

    private void startStorage(String role, int port, String... extraArguments) {
        List<String> arguments = new ArrayList<>(List.of(
                role,
                "--data",
                data.resolve(role).toString(),
                "--port",
                ports.get(port).toString()));
        arguments.addAll(List.of(extraArguments));
        ServerProcess process = launch(role, arguments);
        storage.add(process);
        process.awaitReady();
    }

    private ServerProcess launchNode(int number) {
        List<String> arguments = new ArrayList<>(List.of(
                "server",
                "--segments-partitions",
                "4",
                "--streams-partitions",
                "1",
                "--cluster-manager",
                "zookeeper",
                "--data",
                data.resolve("node-" + number).toString(),
                "--node",
                "node-" + number,
                "--zookeeper",
                zooKeeper(),
                "--tier2",
                data.resolve("tier2").toUri().toString(),
                "--bookies",
                "1/1/1"));
        for (int i = 0; i < PORTS.size(); i++) {
            arguments.add(PORTS.get(i));
            arguments.add(port(number, i).toString());
        }
        return launch("node-" + number, arguments);
    }

    private Integer port(int node, int index) {
        return ports.get(2 + node * PORTS.size() + index);
    }

    private ServerProcess launch(String role, List<String> arguments) {
        return ServerProcess.start(ServerProcess.command(arguments), logs, name + "-" + role);
    }

    /** Sends SIGKILL to a node and waits for it to exit. */
    void kill(int node) {
        nodes.get(node).kill();
    }

    /** Restarts a killed node and waits until it is ready. */
    void restart(int node) {
        ServerProcess process = launchNode(node);
        nodes.set(node, process);
        process.awaitReady();
    }

    /** Returns a URI that lists both controllers. */
    @Override
    public URI controller() {
        return URI.create("tcp://127.0.0.1:" + port(0, 0) + ",127.0.0.1:" + port(1, 0));
    }

    @Override
    public boolean isAlive() {
        return nodes.stream().allMatch(ServerProcess::isAlive);
    }

    @Override
    public void kill() {
        for (int i = 0; i < NODES; i++) {
            kill(i);
        }
    }

    @Override
    public void restart() {
        for (int i = 0; i < NODES; i++) {
            nodes.set(i, launchNode(i));
        }
        nodes.forEach(ServerProcess::awaitReady);
    }

    @Override
    public void close() {
        nodes.forEach(ServerProcess::kill);
        storage.forEach(ServerProcess::kill);
        ServerDirectories.remove(data);
    }

    @Override
    public boolean isDurable() {
        return true;
    }
}
