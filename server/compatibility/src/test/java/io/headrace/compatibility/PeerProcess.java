/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Runs {@code Peer.java}, which does one thing with the reactive client and ends. */
final class PeerProcess {
    private PeerProcess() {}

    /** Runs it with these arguments behind the controller's address; returns the words of each line. */
    static List<String[]> run(Client client, String what, String stream, Object... more) {
        List<String> arguments = new ArrayList<>(List.of(client.uri().toString(), what, client.scope() + "/" + stream));
        Arrays.stream(more).map(String::valueOf).forEach(arguments::add);
        Process process = PeerPrograms.start("Peer", arguments);
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (process.waitFor() != 0) {
                throw new AssertionError("the peer ended with " + process.exitValue() + ": " + output);
            }
            return output.lines().map(line -> line.split(" ")).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
