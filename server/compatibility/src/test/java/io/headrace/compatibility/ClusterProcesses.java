/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ProcessCluster;
import io.headrace.testkit.process.ServerProcess;
import java.net.URI;
import java.nio.file.Path;
import java.util.stream.IntStream;

/** A small cluster whose nodes can be killed individually. */
final class ClusterProcesses implements Server {
    private static final ClusterSpec SPEC =
            ClusterSpec.defaults().withPartitions(4, 1).withQuorums("1/1/1").withoutHazelcast();

    private final Path data;
    private final ProcessCluster cluster;

    private ClusterProcesses(Path data, ProcessCluster cluster) {
        this.data = data;
        this.cluster = cluster;
    }

    /** Starts the cluster and waits until it is ready. */
    static ClusterProcesses start(String name, int nodes, Path logs) {
        Path data = ServerDirectories.createTemporary(name);
        try {
            return new ClusterProcesses(
                    data, ProcessCluster.start(SPEC, ClusterLayout.sharedStorage(nodes), data, logs));
        } catch (RuntimeException e) {
            ServerDirectories.remove(data);
            throw e;
        }
    }

    @Override
    public URI controller() {
        return cluster.controller();
    }

    @Override
    public URI http() {
        return URI.create("http://" + cluster.nodes().get(0).awaitReady().http());
    }

    @Override
    public boolean isAlive() {
        return cluster.nodes().stream().allMatch(ServerProcess::isAlive);
    }

    /** Sends SIGKILL to a node and waits for it to exit. */
    void kill(int node) {
        cluster.nodes().get(node).kill();
    }

    @Override
    public void kill() {
        cluster.nodes().forEach(ServerProcess::kill);
    }

    /** Restarts a killed node and waits until it is ready. */
    void restart(int node) {
        cluster.restart(node);
    }

    @Override
    public void restart() {
        cluster.restart(IntStream.range(0, cluster.nodes().size()).toArray());
    }

    @Override
    public void close() {
        cluster.close();
        ServerDirectories.remove(data);
    }

    @Override
    public boolean isDurable() {
        return true;
    }
}
