/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs {@code headrace mirror} for one scope until killed. */
final class MirrorProcess implements AutoCloseable {
    private static final Path LOG = Path.of(System.getProperty("compat.logs", "target/servers"), "mirror.log");

    private final ChildProcess process;

    MirrorProcess(Server from, Server to, String scope) {
        process = ChildProcess.start(
                command("", from, to, scope), Path.of("").toAbsolutePath(), LOG, line -> line.contains("and follows"));
    }

    private static List<String> command(String subcommand, Server from, Server to, String scope) {
        List<String> command = new ArrayList<>(List.of(Server.launcher().toString(), "mirror"));
        if (!subcommand.isEmpty()) {
            command.addAll(List.of(subcommand.split(" ")));
        }
        command.addAll(List.of(
                "--from", from.controller().toString(), "--to", to.controller().toString(), scope));
        return command;
    }

    /** Waits until the initial copy is complete. */
    void awaitInitialCopy() {
        assertThat(process.awaitReady()).isNotEmpty();
    }

    /** Sends SIGKILL to the process. */
    @Override
    public void close() {
        process.kill();
    }

    /** Runs a {@code headrace mirror} subcommand, such as {@code release}, and returns its output. */
    static String run(String subcommand, Server from, Server to, String scope)
            throws IOException, InterruptedException {
        Process command = new ProcessBuilder(command(subcommand, from, to, scope))
                .redirectErrorStream(true)
                .start();
        String output = new String(command.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(command.waitFor()).as(output).isZero();
        return output;
    }
}
