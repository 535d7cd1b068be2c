/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import io.headrace.testkit.net.TestPorts;
import io.headrace.testkit.process.ServerProcess;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A cluster run by {@code headrace cluster start}. All its processes are killed and restarted together. */
final class LocalClusterProcess implements Server {
    private static final int NODES = 3;

    private final Path data;
    private final String name;
    private final Path logs;
    private final List<String> command;
    private final int controllerPort = TestPorts.next(NODES);
    private ServerProcess process;

    private LocalClusterProcess(String name, Path logs, List<String> options) {
        this.data = ServerDirectories.createTemporary(name);
        this.name = name;
        this.logs = logs;
        this.command = new ArrayList<>(List.of(
                "cluster",
                "start",
                "--segments-partitions",
                "4",
                "--data",
                data.toString(),
                "--controller-port",
                Integer.toString(controllerPort),
                "--store-port",
                Integer.toString(TestPorts.next(NODES)),
                "--hazelcast-port",
                Integer.toString(TestPorts.next(NODES)),
                "--http-port",
                Integer.toString(TestPorts.next(NODES))));
        command.addAll(options);
        this.process = launch();
    }

    /**
     * Starts the cluster and waits until it is ready.
     *
     * @param options command-line options other than the data directory and ports
     */
    static LocalClusterProcess start(String name, Path logs, String... options) {
        return new LocalClusterProcess(name, logs, List.of(options));
    }

    private ServerProcess launch() {
        ServerProcess launched = ServerProcess.start(ServerProcess.command(command), logs, name + "-cluster");
        launched.awaitReady();
        return launched;
    }

    /** Returns a URI that lists all controllers. */
    @Override
    public URI controller() {
        return URI.create(IntStream.range(controllerPort, controllerPort + NODES)
                .mapToObj(port -> "127.0.0.1:" + port)
                .collect(Collectors.joining(",", "tcp://", "")));
    }

    @Override
    public boolean isAlive() {
        return process.isAlive();
    }

    @Override
    public void kill() {
        process.kill();
    }

    @Override
    public void restart() {
        process = launch();
    }

    @Override
    public void close() {
        process.kill();
        ServerDirectories.remove(data);
    }

    @Override
    public boolean isDurable() {
        return true;
    }
}
