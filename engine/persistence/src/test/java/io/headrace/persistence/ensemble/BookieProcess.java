/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.testkit.runner.ChildJvm;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.List;

/** Runs a bookie in a child process so that it can be killed. The child also exits when its parent does. */
public final class BookieProcess implements AutoCloseable {
    private static final byte READY = '!';

    private final Process process;

    private BookieProcess(Process process) {
        this.process = process;
    }

    /** Launches a bookie on a free loopback port without waiting for it to become ready. */
    public static BookieProcess launch(Path directory, String zooKeeper) throws IOException {
        List<String> command = ChildJvm.command(
                "-Xmx256m",
                "-XX:MaxDirectMemorySize=512m",
                "-Dlogback.configurationFile=" + System.getProperty("logback.configurationFile"),
                "-cp",
                System.getProperty("java.class.path"),
                BookieProcess.class.getName(),
                directory.toString(),
                zooKeeper);
        return new BookieProcess(
                new ProcessBuilder(command).redirectError(Redirect.INHERIT).start());
    }

    /** Blocks until the bookie is serving requests. */
    public void awaitReady() throws IOException {
        if (process.getInputStream().read() != READY) {
            throw new IOException("bookie process exited before becoming ready");
        }
    }

    /** Sends SIGKILL and returns immediately. */
    public void kill() {
        process.destroyForcibly();
    }

    /** Kills the process and waits for it to exit. */
    @Override
    public void close() {
        kill();
        process.onExit().join();
    }

    /** Entry point of the child process. The arguments are the data directory and the ZooKeeper connect string. */
    public static void main(String[] arguments) throws Exception {
        BookieMember bookie = TestEnsemble.startBookie(Path.of(arguments[0]), arguments[1]);
        System.out.write(READY);
        System.out.flush();
        while (System.in.read() >= 0) {
            // Standard input reaches EOF when the parent process exits.
        }
        bookie.close();
    }
}
