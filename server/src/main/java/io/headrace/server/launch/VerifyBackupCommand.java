/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.cli.text.CommandException;
import io.headrace.server.rebuild.BackupVerifier;
import io.headrace.server.settings.Settings;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Parameters;

/** Implements {@code headrace verify-backup}. */
@Command(
        name = "verify-backup",
        description = {
            "Verifies a copy of a standalone server's data directory without modifying it.",
            "Recovers every partition in a temporary directory, and verifies the checksums of the journal, the checkpoints"
                    + " and all data in long-term storage. Exits with 1 if anything is corrupt, missing or from another"
                    + " point in time."
        })
final class VerifyBackupCommand extends ServerCommand {
    @Parameters(paramLabel = "DIR", description = "The copy. No server may be using it.")
    private Path directory = Path.of("");

    VerifyBackupCommand() {
        super(List.of(Settings.TIER2));
    }

    @Override
    int run() {
        Logging.setLevel(Settings.LogLevel.ERROR);
        Settings settings = settings();
        PrintStream out = console().out();
        // The address may come from the original's configuration, in which case no copy of the storage is verified.
        settings.get(Settings.TIER2).ifPresent(address -> out.println("long-term storage: " + address));
        BackupVerifier.Result result = new BackupVerifier(directory, settings, out::println).run();
        if (result.problems() > 0) {
            throw CommandException.failed(
                    directory + " failed verification; copy the stopped server to an empty directory");
        }
        out.println(directory + " can be restored: verified " + result.journalBytes() + " bytes in the journal and "
                + result.chunkBytes() + " in long-term storage");
        return ExitCode.OK;
    }
}
