/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.StreamName;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code headrace verify}. */
@Command(
        name = "verify",
        description = {
            "Verifies the checksums of all chunks and checkpoints, and the events in streams of records, on all nodes.",
            "Exits with 1 if a damaged range is neither repaired nor skipped, or if a partition"
                    + " could not be checked."
        })
final class VerifyCommand implements Callable<Integer> {
    @Mixin
    private final ServerOptions connection = new ServerOptions();

    @Option(
            names = "--events",
            paramLabel = "SCOPE/STREAM",
            description =
                    "Checks the events of this stream even if it holds values, and reports events that contain other records. It must not be a byte stream.")
    private List<StreamName> namedStreams = new ArrayList<>();

    @Option(
            names = "--strict",
            description =
                    "With --events, also reports events that contain events without record metadata. Binary values can match by chance.")
    private boolean isStrict;

    @Override
    public Integer call() throws InterruptedException {
        if (isStrict && namedStreams.isEmpty()) {
            throw CommandException.badUsage("--strict applies only to named streams; add --events SCOPE/STREAM");
        }
        for (StreamName stream : namedStreams) {
            // Fails for a misspelled name, which would match no segment and appear to be intact.
            connection.http().call("/v1/scopes/" + stream.scope() + "/streams/" + stream.name(), null);
        }
        StorageVerification verification = StorageVerification.run(
                connection, namedStreams.stream().map(StreamName::toString).toList(), isStrict);
        verification.print(connection.printer());
        verification.requireIntact();
        return ExitCode.OK;
    }
}
