/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.server.cli.session.ServerOptions;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;

/** Implements {@code headrace verify}. */
@Command(
        name = "verify",
        description = {
            "Verifies the checksums of all chunks and checkpoints, on all nodes.",
            "Exits with 1 if a damaged range is neither repaired nor skipped, or if a partition"
                    + " could not be checked."
        })
final class VerifyCommand implements Callable<Integer> {
    @Mixin
    private final ServerOptions connection = new ServerOptions();

    @Override
    public Integer call() throws InterruptedException {
        StorageVerification verification = StorageVerification.run(connection);
        verification.print(connection.printer());
        verification.requireIntact();
        return ExitCode.OK;
    }
}
