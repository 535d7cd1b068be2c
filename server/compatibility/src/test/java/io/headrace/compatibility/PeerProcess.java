/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Runs {@code Peer.java}, which executes one command with the reactive client and exits. */
final class PeerProcess {
    private PeerProcess() {}

    /** Runs a command against the client's server and returns the output lines split into words. */
    static List<String[]> run(Client client, String command, String stream, Object... extraArguments) {
        List<String> arguments =
                new ArrayList<>(List.of(client.uri().toString(), command, client.scope() + "/" + stream));
        Arrays.stream(extraArguments).map(String::valueOf).forEach(arguments::add);
        Process process = PeerLauncher.start("Peer", arguments);
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (process.waitFor() != 0) {
                throw new AssertionError("peer exited with status " + process.exitValue() + ": " + output);
            }
            return output.lines().map(line -> line.split(" ")).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
