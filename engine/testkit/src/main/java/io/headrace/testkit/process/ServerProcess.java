/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.process;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import io.headrace.testkit.runner.ChildJvm;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Runs the packaged launcher, or another server, as a child process. Output is redirected to two files, so the process
 * never blocks on a full pipe. The process is killed when this JVM exits.
 */
public final class ServerProcess implements AutoCloseable {
    /** The environment variable from which the launcher reads JVM options. */
    public static final String JAVA_OPTIONS_VARIABLE = "HEADRACE_JAVA_OPTS";

    private static final String JAVA_OPTIONS = "-Xms64m -Xmx512m";

    private static final long POLL_MILLIS = 20;
    private static final long THREAD_DUMP_SECONDS = 2;
    private static final Set<Process> RUNNING = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> RUNNING.forEach(ProcessTree::kill), "kill-servers"));
    }

    private final Process process;
    private final Path output;
    private final Path errors;

    private ServerProcess(Process process, Path output, Path errors) {
        this.process = process;
        this.output = output;
        this.errors = errors;
    }

    /** Returns the launcher of the distribution that the system property {@code headrace.distribution} names. */
    public static Path launcher() {
        String home = System.getProperty("headrace.distribution");
        if (home == null || !Files.isDirectory(Path.of(home, "lib"))) {
            throw new IllegalStateException(
                    "no packaged server at headrace.distribution=" + home + ": run 'mvn verify' in the project root");
        }
        return Path.of(home, "headrace").toAbsolutePath().normalize();
    }

    /** Builds a {@code headrace} command that inherits this JVM's environment. */
    public static ProcessBuilder command(List<String> arguments) {
        ProcessBuilder command = new ProcessBuilder(launcher().toString());
        command.command().addAll(arguments);
        return command;
    }

    static ProcessBuilder command(String javaOptions, List<String> arguments) {
        ProcessBuilder command = command(arguments);
        command.environment()
                .put(JAVA_OPTIONS_VARIABLE, javaOptions + " " + ChildJvm.OPTIONS + " -Djava.net.preferIPv4Stack=true");
        return command;
    }

    /** Starts any command. Its output goes to new files {@code NAME-*.out} and {@code NAME-*.err} in {@code logs}. */
    public static ServerProcess start(ProcessBuilder command, Path logs, String name) {
        try {
            Path output = Files.createTempFile(logs, name + "-", ".out");
            Path errors = Path.of(output.toString().replaceFirst("out$", "err"));
            Process process = command.redirectOutput(output.toFile())
                    .redirectError(errors.toFile())
                    .start();
            RUNNING.add(process);
            return new ServerProcess(process, output, errors);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + command.command().get(0), e);
        }
    }

    /** Starts {@code headrace} with a small heap and the given arguments. */
    public static ServerProcess start(Path logs, String... arguments) {
        return start(JAVA_OPTIONS, logs, arguments);
    }

    /** Starts {@code headrace} with the given JVM options and arguments. */
    public static ServerProcess start(String javaOptions, Path logs, String... arguments) {
        return start(command(javaOptions, List.of(arguments)), logs, "server");
    }

    /** Starts a standalone server on ephemeral ports. */
    public static ServerProcess standalone(Path logs, Path data, String... options) {
        return standalone(JAVA_OPTIONS, logs, data, options);
    }

    /** Starts a standalone server on ephemeral ports with the given JVM options. */
    public static ServerProcess standalone(String javaOptions, Path logs, Path data, String... options) {
        return start(
                javaOptions,
                logs,
                standaloneArguments(data, 0, 0, 0, List.of(options)).toArray(String[]::new));
    }

    static List<String> standaloneArguments(Path data, int controller, int store, int http, List<String> options) {
        List<String> arguments = new ArrayList<>(List.of("standalone", "--data", data.toString()));
        arguments.addAll(List.of("--controller-port", Integer.toString(controller)));
        arguments.addAll(List.of("--store-port", Integer.toString(store)));
        arguments.addAll(List.of("--http-port", Integer.toString(http)));
        arguments.addAll(options);
        return arguments;
    }

    /** Waits for the READY line; see {@link #awaitLine}. */
    public ReadyLine awaitReady() {
        return new ReadyLine(awaitLine(line -> line.startsWith("READY ")));
    }

    /**
     * Waits for a matching line on standard output and returns it.
     *
     * @throws IllegalStateException with the output, if the process exits first or is killed as hung
     */
    public String awaitLine(Predicate<String> expected) {
        long start = System.nanoTime();
        try {
            while (System.nanoTime() - start < HANG_NANOS || hasRecentChild()) {
                boolean exited = !process.isAlive();
                String text = output();
                Optional<String> line = text.substring(0, text.lastIndexOf('\n') + 1)
                        .lines()
                        .filter(expected)
                        .findFirst();
                if (line.isPresent()) {
                    return line.get();
                }
                if (exited) {
                    throw new IllegalStateException(
                            "server exited during startup with code " + process.exitValue() + ":\n" + this);
                }
                process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS);
            }
            signal("QUIT");
            // There is no signal that the thread dump is complete, so wait a fixed time.
            process.waitFor(THREAD_DUMP_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            kill();
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for the server to start:\n" + this, e);
        }
        kill();
        throw new IllegalStateException("not ready after " + HANG_SECONDS + " seconds:\n" + this);
    }

    /** A local cluster starts ZooKeeper, bookies and nodes in turn, and the hang limit applies to each of them. */
    private boolean hasRecentChild() {
        Instant oldest = Instant.now().minusSeconds(HANG_SECONDS);
        return process.children()
                .flatMap(child -> child.info().startInstant().stream())
                .anyMatch(oldest::isBefore);
    }

    /** Waits for the process to exit and returns its exit code. */
    public int awaitExit() throws InterruptedException {
        if (!process.waitFor(HANG_SECONDS, TimeUnit.SECONDS)) {
            throw new AssertionError("still running after " + HANG_SECONDS + " seconds:\n" + this);
        }
        return process.exitValue();
    }

    /** Sends SIGTERM. */
    public void terminate() {
        process.destroy();
    }

    /** Sends a signal such as STOP or CONT, and blocks until it has been sent. */
    public void signal(String name) {
        ProcessTree.signal(process, name);
    }

    /** Sends SIGKILL and waits until the process and its descendants have exited. */
    public void kill() {
        ProcessTree.kill(process);
        process.onExit().join();
        RUNNING.remove(process);
    }

    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the standard output so far. */
    public String output() {
        return read(output);
    }

    /** Returns the standard error so far. */
    public List<String> errorLines() {
        return read(errors).lines().toList();
    }

    String log() {
        return read(output) + read(errors);
    }

    private static String read(Path file) {
        try {
            // Unlike Files.readString, this tolerates a partly written character.
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        kill();
    }

    @Override
    public String toString() {
        try {
            return "standard output:\n" + read(output) + "standard error:\n" + read(errors);
        } catch (UncheckedIOException e) {
            return e.toString();
        }
    }
}
