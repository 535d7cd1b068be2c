/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.cli.text.CommandException;
import io.headrace.server.node.ClusterSecurity;
import io.headrace.server.settings.IoErrorMessages;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code headrace cluster certificate}, which creates the files that a machine needs to join a secured
 * cluster.
 */
final class CertificateCommand {
    static final String NAME = "certificate";
    static final String DESCRIPTION =
            "Creates the certificate that identifies a machine's processes in a cluster with --security"
                    + " on. The first run also creates the cluster CA, an administrator account and the token"
                    + " signing keys. Keep all files except authority.pem secret.";

    private static final String FOLDER = "--folder";
    private static final String DEFAULT_DIRECTORY = "security";

    private CertificateCommand() {}

    static CommandSpec addOptions(CommandSpec command) {
        return command.addOption(OptionSpec.builder(FOLDER)
                        .type(Path.class)
                        .paramLabel("DIR")
                        .description("Output directory. Use the same directory for all machines. Default: ./"
                                + DEFAULT_DIRECTORY + ".")
                        .build())
                .addPositional(PositionalParamSpec.builder()
                        .type(String[].class)
                        .paramLabel("HOST")
                        .description(
                                "Host names and IP addresses of the machine. The first is used as the" + " file name.")
                        .index("0..*")
                        .arity("1..*")
                        .required(true)
                        .build());
    }

    static void run(ParseResult command, PrintStream out) {
        Path directory = command.matchedOptionValue(FOLDER, Path.of(DEFAULT_DIRECTORY));
        List<String> hosts = List.of(command.matchedPositionalValue(0, new String[0]));
        try {
            Path certificate = ClusterSecurity.prepare(directory, hosts);
            out.println("created certificate " + certificate + " for " + hosts.get(0)
                    + "; copy it to that machine along with authority.pem, accounts and signing-keys from the"
                    + " same directory");
        } catch (IOException e) {
            throw CommandException.failed(
                    "cannot create certificate in " + directory + ": " + IoErrorMessages.describe(e));
        }
    }
}
