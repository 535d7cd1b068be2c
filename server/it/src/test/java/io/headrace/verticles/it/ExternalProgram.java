/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.runner.Prerequisites.requireProgram;

import io.headrace.testkit.process.ProcessTree;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs an external program with its output redirected to a file. Closing it kills the whole process tree. */
final class ExternalProgram implements AutoCloseable {
    private static final Pattern VERSION = Pattern.compile("v(\\d+)\\.(\\d+)\\..*", Pattern.DOTALL);

    private final Process process;
    private final Path output;

    private ExternalProgram(Process process, Path output) {
        this.process = process;
        this.output = output;
    }

    /** Returns the first of the given executables found on the PATH. */
    static Optional<Path> find(String... names) {
        String path = System.getenv().getOrDefault("PATH", "");
        return Arrays.stream(names)
                .flatMap(name -> Arrays.stream(path.split(File.pathSeparator))
                        .filter(directory -> !directory.isEmpty())
                        .map(directory -> Path.of(directory, name)))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Finds Chromium or Chrome under any of their common names. */
    static Optional<Path> findBrowser() {
        return find("chromium", "chromium-browser", "google-chrome-stable", "google-chrome");
    }

    /** Returns a modifiable command that starts Node.js. */
    static List<String> nodeCommand(Path logs) throws Exception {
        Optional<Path> node = find("node", "nodejs");
        requireProgram(node.isPresent(), "node is not on the PATH");
        requireProgram(majorVersion(logs, node.get()) >= 26, "Node.js 26 or later is required");
        return new ArrayList<>(List.of(node.get().toString()));
    }

    private static int majorVersion(Path logs, Path node) throws Exception {
        try (ExternalProgram program = start(logs, List.of(node.toString(), "--version"))) {
            Matcher matcher = VERSION.matcher(program.awaitOutput());
            return matcher.matches() ? Integer.parseInt(matcher.group(1)) : 0;
        }
    }

    static ExternalProgram start(Path logs, List<String> command) throws IOException {
        return start(logs, new ProcessBuilder(command));
    }

    static ExternalProgram start(Path logs, ProcessBuilder command) throws IOException {
        Path output = Files.createTempFile(logs, "program", ".out");
        return new ExternalProgram(
                command.redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start(),
                output);
    }

    /** Sends SIGTERM, and returns the exit code. */
    int terminate() throws InterruptedException {
        process.destroy();
        awaitOutput();
        return process.exitValue();
    }

    /** Returns a future that completes when the process exits. */
    CompletableFuture<Process> onExit() {
        return process.onExit();
    }

    /** Waits for the process to exit and returns its output. */
    String awaitOutput() throws InterruptedException {
        if (!process.waitFor(HANG_SECONDS, TimeUnit.SECONDS)) {
            throw new AssertionError("process did not exit; output: " + this);
        }
        return toString();
    }

    @Override
    public void close() {
        ProcessTree.kill(process);
    }

    /** Returns the output so far. */
    @Override
    public String toString() {
        try {
            return Files.readString(output, StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
