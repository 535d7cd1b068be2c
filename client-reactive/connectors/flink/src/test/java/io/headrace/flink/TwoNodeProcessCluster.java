/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import io.headrace.testkit.net.TestPorts;
import io.headrace.testkit.process.ServerProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A Headrace cluster with ZooKeeper, one bookie and two nodes, each in a separate process. One node can be killed. */
final class TwoNodeProcessCluster implements AutoCloseable {
    private static final String JAVA_OPTIONS = "-Xms64m -Xmx384m -XX:TieredStopAtLevel=1";
    private static final List<String> PORT_OPTIONS =
            List.of("--controller-port", "--store-port", "--http-port", "--bus-port");

    /** The maximum session timeout that ZooKeeper allows. Failover starts only after it expires. */
    private static final String SESSION_TIMEOUT = "20s";

    private final Path directory;
    private final String zooKeeper;
    private final List<List<String>> ports = new ArrayList<>();
    private final List<ServerProcess> processes = new ArrayList<>();
    private final List<ServerProcess> nodes = new ArrayList<>();
    private int killed;

    private TwoNodeProcessCluster(Path directory) {
        this.directory = directory;
        this.zooKeeper = "127.0.0.1:" + freePort();
    }

    /** Starts the cluster and waits until the partitions are balanced. */
    static TwoNodeProcessCluster start(Path directory) throws InterruptedException {
        TwoNodeProcessCluster cluster = new TwoNodeProcessCluster(directory);
        cluster.launch("zookeeper", "zookeeper", "--port", cluster.zooKeeper.substring("127.0.0.1:".length()));
        cluster.launch("bookie", "bookie", "--port", freePort(), "--zookeeper", cluster.zooKeeper);
        for (int node = 0; node < 2; node++) {
            cluster.ports.add(List.of(freePort(), freePort(), freePort(), freePort()));
            cluster.nodes.add(cluster.launchNode(node));
        }
        cluster.runClusterCommand("rebalance");
        return cluster;
    }

    private static String freePort() {
        return String.valueOf(TestPorts.next());
    }

    private ServerProcess launchNode(int node) {
        List<String> arguments = new ArrayList<>(List.of(
                "server",
                "--segments-partitions",
                "4",
                "--streams-partitions",
                "1",
                "--cluster-manager",
                "zookeeper",
                "--node",
                "n" + node,
                "--zookeeper",
                zooKeeper));
        arguments.addAll(List.of("--bookies", "1/1/1", "--session-timeout", SESSION_TIMEOUT));
        arguments.addAll(List.of("--tier2", directory.resolve("tier2").toUri().toString()));
        for (int listener = 0; listener < PORT_OPTIONS.size(); listener++) {
            arguments.addAll(List.of(PORT_OPTIONS.get(listener), ports.get(node).get(listener)));
        }
        return launch("n" + node, arguments.toArray(new String[0]));
    }

    /** Starts a process and waits until it is ready. Its data directory uses the given name. */
    private ServerProcess launch(String name, String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--data", directory.resolve(name).toString()));
        ServerProcess process = ServerProcess.start(JAVA_OPTIONS, directory, all.toArray(new String[0]));
        processes.add(process);
        process.awaitReady();
        return process;
    }

    private String runClusterCommand(String name) throws InterruptedException {
        try (ServerProcess process =
                ServerProcess.start(JAVA_OPTIONS, directory, "cluster", name, "--zookeeper", zooKeeper)) {
            if (process.awaitExit() != 0) {
                throw new IllegalStateException("headrace cluster " + name + " failed:\n" + process);
            }
            return process.output();
        }
    }

    /** Returns the controller addresses. */
    String controller() {
        return "tcp://127.0.0.1:" + ports.get(0).get(0) + ",127.0.0.1:"
                + ports.get(1).get(0);
    }

    /** Kills the node that owns only segments partitions. */
    void killSegmentsNode() throws InterruptedException {
        boolean isFirst = runClusterCommand("status")
                .lines()
                .filter(line -> line.startsWith("n0 "))
                .noneMatch(line -> line.contains("streams-"));
        killed = isFirst ? 0 : 1;
        nodes.get(killed).kill();
    }

    void restart() {
        nodes.set(killed, launchNode(killed));
    }

    @Override
    public void close() {
        for (ServerProcess process : processes) {
            process.kill();
        }
    }
}
