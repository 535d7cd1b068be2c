/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.process.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Runs {@code headrace mirror} until killed. */
final class MirrorProcess implements AutoCloseable {

    private final ServerProcess process;

    MirrorProcess(Server from, Server to, String scope) {
        this(from.controller(), to.controller(), List.of(scope));
    }

    /** @param selection the scopes and any further options */
    MirrorProcess(URI from, URI to, List<String> selection) {
        process = ServerProcess.start(new ProcessBuilder(command("", from, to, selection)), Server.logs(), "mirror");
    }

    private static List<String> command(String subcommand, URI from, URI to, List<String> selection) {
        List<String> command = new ArrayList<>(List.of(ServerProcess.launcher().toString(), "mirror"));
        if (!subcommand.isEmpty()) {
            command.addAll(List.of(subcommand.split(" ")));
        }
        command.addAll(List.of("--from", from.toString(), "--to", to.toString()));
        command.addAll(selection);
        return command;
    }

    /** Waits until the initial copy is complete. */
    void awaitInitialCopy() {
        process.awaitLine(line -> line.contains("following the source"));
    }

    /** Sends SIGKILL to the process. */
    @Override
    public void close() {
        process.kill();
    }

    /** Runs a {@code headrace mirror} subcommand, such as {@code release}, and returns its output. */
    static String run(String subcommand, Server from, Server to, String scope)
            throws IOException, InterruptedException {
        return run(subcommand, from.controller(), to.controller(), List.of(scope));
    }

    static String run(String subcommand, URI from, URI to, List<String> selection)
            throws IOException, InterruptedException {
        Process command = new ProcessBuilder(command(subcommand, from, to, selection))
                .redirectErrorStream(true)
                .start();
        String output = new String(command.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(command.waitFor()).as(output).isZero();
        return output;
    }
}
