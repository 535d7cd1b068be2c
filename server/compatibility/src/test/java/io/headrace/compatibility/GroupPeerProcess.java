/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Runs the reactive client program {@code GroupPeer.java} in a child process and sends it commands. */
final class GroupPeerProcess implements AutoCloseable {
    /** An event read by the peer, with its hex-encoded pointer and position. */
    record ReceivedEvent(String value, String pointer, String position) {}

    private final Process process;
    private final Writer commands;
    private final Thread reader;
    private final LinkedBlockingQueue<String> responses = new LinkedBlockingQueue<>();
    private final List<ReceivedEvent> events = new ArrayList<>();
    private final LinkedBlockingQueue<String> terminations = new LinkedBlockingQueue<>();

    private GroupPeerProcess(Process process) {
        this.process = process;
        this.commands = process.outputWriter(StandardCharsets.UTF_8);
        this.reader = new Thread(this::readOutput, "peer-output");
        reader.setDaemon(true);
        reader.start();
    }

    static GroupPeerProcess start(Client client, String stream) {
        return client.register(new GroupPeerProcess(
                PeerLauncher.start("GroupPeer", List.of(client.uri().toString(), client.scope() + "/" + stream))));
    }

    private void readOutput() {
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] words = line.split(" ", -1);
                if (words[0].equals("event")) {
                    add(new ReceivedEvent(words[1], words[2], words[3]));
                } else if (words[0].equals("ended")) {
                    terminations.add(line);
                } else {
                    responses.add(line);
                }
            }
        } catch (IOException e) {
            responses.add("failed " + e);
        }
        responses.add("failed: peer process exited");
    }

    private synchronized void add(ReceivedEvent event) {
        events.add(event);
        notifyAll();
    }

    /** Waits until the peer has read {@code count} events. */
    synchronized void awaitValues(int count) throws InterruptedException {
        long deadline = System.nanoTime() + HANG_NANOS;
        while (events.size() < count) {
            long left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
            if (left <= 0) {
                throw new AssertionError("timed out after the peer read " + events.size() + " of " + count + " events");
            }
            wait(left);
        }
    }

    /** Returns the events read so far. */
    synchronized List<ReceivedEvent> events() {
        return List.copyOf(events);
    }

    List<String> values() {
        return events().stream().map(ReceivedEvent::value).toList();
    }

    /** Runs a command that must succeed, and returns its output lines split into words. */
    List<String[]> run(String command, Object... args) {
        send(command, args);
        return awaitResponse();
    }

    /** Sends a command without waiting. Use {@link #awaitResponse} to get the result. */
    void send(String command, Object... args) {
        StringBuilder line = new StringBuilder(command);
        for (Object word : args) {
            line.append(' ').append(word);
        }
        try {
            commands.write(line.append('\n').toString());
            commands.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    List<String[]> awaitResponse() {
        List<String[]> lines = new ArrayList<>();
        for (String line = next(responses); !line.equals("ok"); line = next(responses)) {
            if (line.startsWith("failed")) {
                throw new AssertionError(line);
            }
            lines.add(line.split(" ", -1));
        }
        return lines;
    }

    /** Runs a command and returns the second word of its single output line. */
    String query(String command, Object... args) {
        return run(command, args).get(0)[1];
    }

    /** Waits for the peer's reader to terminate and returns the status line. */
    String awaitReaderTermination() {
        return next(terminations);
    }

    private static String next(LinkedBlockingQueue<String> lines) {
        try {
            String line = lines.poll(HANG_SECONDS, TimeUnit.SECONDS);
            if (line == null) {
                throw new AssertionError("timed out waiting for peer output");
            }
            return line;
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Sends SIGKILL to the peer and waits until all its output is consumed. */
    void kill() {
        process.destroyForcibly();
        awaitExit();
    }

    private void awaitExit() {
        try {
            process.waitFor();
            reader.join();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Shuts the peer down gracefully. */
    @Override
    public void close() {
        if (process.isAlive()) {
            try {
                commands.close();
            } catch (IOException e) {
                process.destroyForcibly();
            }
            awaitExit();
        }
    }
}
