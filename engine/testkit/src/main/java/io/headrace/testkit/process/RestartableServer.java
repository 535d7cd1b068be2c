/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.process;

import io.headrace.testkit.net.TestPorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** A standalone server in a {@link ServerProcess} that keeps its data and ports across restarts. */
public final class RestartableServer {
    private final String name;
    private final Path data;
    private final Path logs;
    private final int controllerPort = TestPorts.next();
    private final int storePort = TestPorts.next();
    private final int httpPort = TestPorts.next();
    private final List<ServerProcess> runs = new CopyOnWriteArrayList<>();

    /**
     * Allocates the ports without starting the server.
     *
     * @param name the prefix of the log files
     */
    public RestartableServer(String name, Path data, Path logs) {
        this.name = name;
        this.data = data;
        this.logs = logs;
    }

    /**
     * Starts the server and waits until it is ready. The previous process must have exited.
     *
     * @param options command-line options other than the data directory and ports
     * @param environment additional environment variables
     */
    public ReadyLine start(List<String> options, Map<String, String> environment) {
        ProcessBuilder command = ServerProcess.command(
                ServerProcess.standaloneArguments(data, controllerPort, storePort, httpPort, options));
        command.environment().putAll(environment);
        runs.add(ServerProcess.start(command, logs, name));
        return process().awaitReady();
    }

    /** Returns the most recently started process. */
    public ServerProcess process() {
        return runs.get(runs.size() - 1);
    }

    public int storePort() {
        return storePort;
    }

    public int httpPort() {
        return httpPort;
    }

    /** Returns the standard output and standard error of all runs. */
    public String readLog() {
        return runs.stream().map(ServerProcess::log).collect(Collectors.joining());
    }
}
