/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import io.headrace.server.ports.ServerAddresses;
import io.headrace.verticles.net.Endpoint;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Runs the packaged launcher as a child process. Output is redirected to two files, so the process never blocks on a
 * full pipe.
 */
public final class ServerProcess implements AutoCloseable {
    private static final Path LAUNCHER =
            Path.of(System.getProperty("headrace.distribution")).resolve("headrace");
    private static final String JAVA_OPTIONS = "-Xms64m -Xmx512m";

    /** The JIT compiler options of the test JVM. */
    private static final String JIT_OPTIONS = System.getProperty("headrace.compilers", "");

    private static final long READY_TIMEOUT_SECONDS = 180;
    private static final long EXIT_TIMEOUT_SECONDS = 180;

    private final Process process;
    private final Path output;
    private final Path errors;

    private ServerProcess(Process process, Path output, Path errors) {
        this.process = process;
        this.output = output;
        this.errors = errors;
    }

    /** Starts {@code headrace} with the given arguments. */
    public static ServerProcess start(Path logs, String... arguments) throws IOException {
        return start(JAVA_OPTIONS, logs, arguments);
    }

    /** Starts {@code headrace} with the given JVM options and arguments. */
    public static ServerProcess start(String javaOptions, Path logs, String... arguments) throws IOException {
        Path output = Files.createTempFile(logs, "server", ".out");
        Path errors = Files.createTempFile(logs, "server", ".err");
        List<String> command = new ArrayList<>(List.of(LAUNCHER.toString()));
        command.addAll(Arrays.asList(arguments));
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectOutput(output.toFile()).redirectError(errors.toFile());
        // Without the C2 compiler, hashing a password takes seconds.
        String jitOptions = command.contains("--security") || command.contains("user") ? "" : JIT_OPTIONS;
        builder.environment()
                .put("HEADRACE_JAVA_OPTS", javaOptions + " " + jitOptions + " -Djava.net.preferIPv4Stack=true");
        return new ServerProcess(builder.start(), output, errors);
    }

    /** Starts a standalone server on ephemeral ports. */
    public static ServerProcess standalone(Path logs, Path data, String... extraArguments) throws IOException {
        return standalone(JAVA_OPTIONS, logs, data, extraArguments);
    }

    /** Starts a standalone server on ephemeral ports with the given JVM options. */
    static ServerProcess standalone(String javaOptions, Path logs, Path data, String... extraArguments)
            throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                "standalone",
                "--data",
                data.toString(),
                "--controller-port",
                "0",
                "--store-port",
                "0",
                "--http-port",
                "0"));
        arguments.addAll(Arrays.asList(extraArguments));
        return start(javaOptions, logs, arguments.toArray(new String[0]));
    }

    ServerAddresses awaitReady() throws IOException, InterruptedException {
        JsonObject json = awaitReadyLine();
        return new ServerAddresses(json.getString("controller"), json.getString("store"), json.getString("http"));
    }

    /** Waits for the READY line and returns its JSON payload. */
    public JsonObject awaitReadyLine() throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(READY_TIMEOUT_SECONDS);
        while (System.nanoTime() < deadline) {
            String text = output();
            if (text.startsWith("READY ") && text.endsWith("\n")) {
                return new JsonObject(text.substring("READY ".length()));
            }
            if (process.waitFor(20, TimeUnit.MILLISECONDS)) {
                throw new AssertionError(
                        "process exited with code " + process.exitValue() + " before becoming ready:\n" + this);
            }
        }
        throw new AssertionError("not ready after " + READY_TIMEOUT_SECONDS + " s:\n" + this);
    }

    /** Waits until the server is ready and returns its controller address. */
    public Endpoint awaitController() throws IOException, InterruptedException {
        return Endpoint.parse(awaitReady().controller());
    }

    /** Waits for the process to exit and returns its exit code. */
    public int awaitExit() throws InterruptedException {
        if (!process.waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new AssertionError("still running after " + EXIT_TIMEOUT_SECONDS + " s:\n" + this);
        }
        return process.exitValue();
    }

    /** Sends SIGTERM. */
    public void terminate() {
        process.destroy();
    }

    /** Sends a signal such as STOP or CONT, and blocks until it has been sent. */
    public void signal(String name) throws IOException, InterruptedException {
        Process kill = new ProcessBuilder("kill", "-" + name, Long.toString(process.pid())).start();
        if (kill.waitFor() != 0) {
            throw new IOException("failed to send signal " + name);
        }
    }

    /** Sends SIGKILL and waits until the process and its descendants have exited. */
    public void kill() {
        ProcessTree.kill(process);
    }

    long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    public String output() throws IOException {
        return Files.readString(output, StandardCharsets.UTF_8);
    }

    public List<String> errorLines() throws IOException {
        return Files.readAllLines(errors, StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        kill();
    }

    @Override
    public String toString() {
        try {
            return "standard output:\n" + output() + "standard error:\n" + String.join("\n", errorLines());
        } catch (IOException e) {
            return e.toString();
        }
    }
}
