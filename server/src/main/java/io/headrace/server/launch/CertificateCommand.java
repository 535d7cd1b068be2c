/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.cli.text.CommandException;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.server.settings.IoErrorMessages;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code headrace cluster certificate}, which creates the files that a machine needs to join a secured
 * cluster.
 */
@Command(
        name = "certificate",
        description = "Creates the certificate that identifies a machine's processes in a cluster with --security"
                + " on. The first run also creates the cluster CA, an administrator account and the token"
                + " signing keys. Keep all files except authority.pem secret.")
final class CertificateCommand extends ServerCommand {
    @Option(
            names = "--directory",
            paramLabel = "DIR",
            description = "Output directory. Use the same directory for all machines. Default: ./security.")
    private Path directory = Path.of("security");

    @Option(names = "--folder", hidden = true)
    private @Nullable Path deprecatedDirectory;

    @Parameters(
            paramLabel = "HOST",
            arity = "1..*",
            description = "Host names and IP addresses of the machine. The first is used as the file name.")
    private List<String> hosts;

    @Override
    int run() {
        if (deprecatedDirectory != null) {
            console().note("headrace: --folder is deprecated; use --directory");
            directory = spec().commandLine().getParseResult().matchedOptionValue("--directory", deprecatedDirectory);
        }
        Logging.setLevel(Settings.LogLevel.ERROR);
        try {
            Path certificate = ClusterSecurity.prepare(directory, hosts);
            console()
                    .out()
                    .println("created certificate " + certificate + " for " + hosts.get(0)
                            + "; copy it to that machine along with authority.pem, and for a new cluster also accounts,"
                            + " from the same directory");
        } catch (IOException e) {
            throw CommandException.failed(
                    "cannot create certificate in " + directory + ": " + IoErrorMessages.describe(e));
        }
        return ExitCode.OK;
    }
}
