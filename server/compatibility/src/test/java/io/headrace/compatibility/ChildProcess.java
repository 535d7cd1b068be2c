/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/** A child process that signals readiness with a line on standard output. It is killed when this JVM exits. */
final class ChildProcess {
    /** Startup performs many syncs, and each can take seconds while the disk flushes data written before a kill. */
    private static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(5);
    /** Number of log lines included in a startup error, enough for a thread dump. */
    private static final int LOG_TAIL_LINES = 600;

    private static final Duration THREAD_DUMP_WAIT = Duration.ofSeconds(2);

    private final Process process;
    private final Thread hook;
    private final Path log;
    /** The log offset of this process's output. Earlier bytes are from previous runs. */
    private final int logStartOffset;

    private final CompletableFuture<String> readyLine = new CompletableFuture<>();

    private ChildProcess(Process process, Path log, int logStartOffset) {
        this.process = process;
        this.log = log;
        this.logStartOffset = logStartOffset;
        this.hook = new Thread(this::destroy, "shutdown-" + log.getFileName());
        Runtime.getRuntime().addShutdownHook(hook);
    }

    /**
     * Starts a process. Use {@link #awaitReady} to wait for readiness.
     *
     * @param ready matches the standard output line that signals readiness
     * @param log the file to which standard output and standard error are appended
     */
    static ChildProcess start(List<String> command, Path directory, Path log, Predicate<String> ready) {
        try {
            Files.createDirectories(directory);
            Files.createDirectories(log.toAbsolutePath().getParent());
            int logStartOffset = Files.exists(log) ? (int) Files.size(log) : 0;
            Process process = new ProcessBuilder(command)
                    .directory(directory.toFile())
                    .redirectError(Redirect.appendTo(log.toFile()))
                    .start();
            ChildProcess child = new ChildProcess(process, log, logStartOffset);
            Thread reader = new Thread(() -> child.copyOutput(ready), "output-" + log.getFileName());
            reader.setDaemon(true);
            reader.start();
            return child;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + command.get(0), e);
        }
    }

    /** Waits for the readiness line and returns it. */
    String awaitReady() {
        try {
            return readyLine.get(STARTUP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            kill();
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for the server to start", e);
        } catch (TimeoutException e) {
            throw startupFailure("server did not become ready within " + STARTUP_TIMEOUT.toMinutes() + " min", e);
        } catch (ExecutionException e) {
            throw startupFailure("server exited during startup", e);
        }
    }

    /** Triggers a thread dump if the process is alive, kills it, and returns an exception with the log tail. */
    private IllegalStateException startupFailure(String message, Exception cause) {
        List<String> tail = logTail();
        String last = tail.get(tail.size() - 1);
        if (process.isAlive()) {
            signal("QUIT");
            // There is no signal that the dump is complete, so wait a fixed time.
            process.onExit()
                    .completeOnTimeout(process, THREAD_DUMP_WAIT.toSeconds(), TimeUnit.SECONDS)
                    .join();
        }
        kill();
        return new IllegalStateException(
                message + ": " + last + "\nLast lines of " + log + ":\n" + String.join("\n", logTail()), cause);
    }

    /** Returns the last lines of the process output. */
    private List<String> logTail() {
        try {
            byte[] all = Files.readAllBytes(log);
            List<String> lines = new String(all, logStartOffset, all.length - logStartOffset, StandardCharsets.UTF_8)
                    .lines()
                    .toList();
            return lines.isEmpty()
                    ? List.of("(no output)")
                    : lines.subList(Math.max(0, lines.size() - LOG_TAIL_LINES), lines.size());
        } catch (IOException e) {
            return List.of(e.toString());
        }
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Sends SIGKILL to the process and its descendants and waits for them to exit. */
    void kill() {
        List<ProcessHandle> descendants = process.descendants().toList();
        destroy();
        process.onExit().join();
        descendants.forEach(descendant -> descendant.onExit().join());
        Runtime.getRuntime().removeShutdownHook(hook);
    }

    /**
     * Sends a signal to the process.
     *
     * @param name the signal name as accepted by {@code kill}, such as {@code STOP}
     */
    void signal(String name) {
        try {
            Process kill = new ProcessBuilder("kill", "-" + name, Long.toString(process.pid())).start();
            int status = kill.waitFor();
            if (status != 0) {
                throw new IllegalStateException("kill -" + name + " exited with status " + status);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private void destroy() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
    }

    private void copyOutput(Predicate<String> ready) {
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8);
                Writer out = Files.newBufferedWriter(log, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                out.write(line + "\n");
                out.flush();
                if (ready.test(line)) {
                    readyLine.complete(line);
                }
            }
        } catch (IOException e) {
            readyLine.completeExceptionally(e);
        }
        readyLine.completeExceptionally(new IllegalStateException("server exited before becoming ready"));
    }
}
