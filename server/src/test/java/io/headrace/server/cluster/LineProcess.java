/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import io.headrace.testkit.process.ProcessTree;
import io.headrace.testkit.runner.ChildJvm;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A helper process that reads commands from standard input and responds on standard output, line by line. */
public final class LineProcess implements AutoCloseable {
    private static final int DUMP_SECONDS = 5;

    private final Process process;
    private final Path log;
    private final BlockingQueue<Optional<String>> lines = new LinkedBlockingQueue<>();

    /** @param arguments JVM options, the main class and its arguments */
    public LineProcess(Path log, String classPath, String... arguments) throws IOException {
        this(log, javaCommand(classPath, arguments));
    }

    private static List<String> javaCommand(String classPath, String... arguments) {
        List<String> command = ChildJvm.command(
                "-Xmx768m",
                "-XX:+UseSerialGC",
                "-Djava.net.preferIPv4Stack=true",
                "-Dlogback.configurationFile="
                        + Path.of(System.getProperty("logback.configurationFile", "../.mvn/logback-test.xml"))
                                .toAbsolutePath(),
                "-cp",
                classPath);
        command.addAll(List.of(arguments));
        return command;
    }

    public LineProcess(Path log, List<String> command) throws IOException {
        this.log = log;
        process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        Thread reader = new Thread(this::readOutput, "output of " + process.pid());
        reader.setDaemon(true);
        reader.start();
    }

    private void readOutput() {
        try {
            process.inputReader().lines().forEach(line -> lines.add(Optional.of(line)));
        } finally {
            lines.add(Optional.empty());
        }
    }

    /** Sends a command and returns the first line of the response. */
    public String call(String command) throws IOException, InterruptedException {
        process.outputWriter().append(command).append('\n').flush();
        return nextLine();
    }

    String nextLine() throws InterruptedException {
        Optional<String> line = lines.poll(HANG_SECONDS, TimeUnit.SECONDS);
        if (line == null) {
            logThreadDump();
        }
        if (line == null || line.isEmpty()) {
            throw new AssertionError("the process has exited or does not respond; see " + log);
        }
        return line.get();
    }

    /** A JVM responds to SIGQUIT with a thread dump on its standard output. */
    private void logThreadDump() throws InterruptedException {
        signal("QUIT");
        Optional<String> line = lines.poll(DUMP_SECONDS, TimeUnit.SECONDS);
        for (; line != null && line.isPresent(); line = lines.poll(DUMP_SECONDS, TimeUnit.SECONDS)) {
            System.err.println(line.get());
        }
    }

    void signal(String name) {
        ProcessTree.signal(process, name);
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
