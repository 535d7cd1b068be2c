/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.List;

/** A bookie in a process of its own, which can be killed. It ends with the process that has started it, too. */
public final class BookieProcess implements AutoCloseable {
    private static final byte READY = '!';

    private final Process process;

    private BookieProcess(Process process) {
        this.process = process;
    }

    /** Begins to start a bookie on a free port of 127.0.0.1. */
    public static BookieProcess begin(Path directory, String zooKeeper) throws IOException {
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:MaxDirectMemorySize=512m",
                "-XX:TieredStopAtLevel=1",
                "-Dlogback.configurationFile=" + System.getProperty("logback.configurationFile"),
                "-cp",
                System.getProperty("java.class.path"),
                BookieProcess.class.getName(),
                directory.toString(),
                zooKeeper);
        return new BookieProcess(
                new ProcessBuilder(command).redirectError(Redirect.INHERIT).start());
    }

    /** Returns when it serves. */
    public void awaitReady() throws IOException {
        if (process.getInputStream().read() != READY) {
            throw new IOException("the bookie has ended");
        }
    }

    /** Sends SIGKILL; returns at once. */
    public void kill() {
        process.destroyForcibly();
    }

    /** Kills it, and returns when it has ended. */
    @Override
    public void close() {
        kill();
        process.onExit().join();
    }

    /** The process. Arguments: directory, ZooKeeper. */
    public static void main(String[] arguments) throws Exception {
        BookieMember bookie = TestEnsemble.startBookie(Path.of(arguments[0]), arguments[1]);
        System.out.write(READY);
        System.out.flush();
        while (System.in.read() >= 0) {
            // The other end is closed when the process that has started this one ends.
        }
        bookie.close();
    }
}
