/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import io.headrace.server.settings.EnvVariables;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/** Authentication options of the diagnostic commands, which do not use saved contexts. */
public final class LoginOptions {
    @Option(
            names = "--user",
            paramLabel = "NAME",
            description = "Username for authentication (env: " + EnvVariables.USER + ").")
    private String user = "";

    @Option(
            names = "--password-file",
            paramLabel = "FILE",
            description =
                    "File whose first line is the password (env: " + EnvVariables.PASSWORD_FILE + "). Default: prompt.")
    private String passwordFile = "";

    @Option(
            names = "--certificate",
            paramLabel = "FILE",
            description = "PEM file with a client certificate and private key, used instead of a password (env: "
                    + EnvVariables.CERTIFICATE + ").")
    private String certificate = "";

    @Option(
            names = "--trust",
            paramLabel = "FILE",
            description = "PEM file with the server or CA certificate, for servers with --security on (env: "
                    + EnvVariables.TRUST + ").")
    private String trust = "";

    /** Returns the login, or empty if no option or environment variable implies TLS. May prompt for the password. */
    public Optional<CommandLogin> resolve(Map<String, String> environment) {
        Identity identity = new Identity(user, passwordFile, certificate, trust).or(Identity.of(environment));
        return identity.equals(Identity.NONE) ? Optional.empty() : Optional.of(new CommandLogin(identity));
    }
}
