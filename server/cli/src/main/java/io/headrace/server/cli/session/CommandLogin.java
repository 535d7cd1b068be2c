/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import io.headrace.server.settings.EnvVariables;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Credentials and TLS settings that diagnostic commands use to connect to a secured server. */
public final class CommandLogin {
    private static final String TLS = "tls://";
    private static final String USER = "--user";
    private static final String PASSWORD_FILE = "--password-file";
    private static final String CERTIFICATE = "--certificate";
    private static final String TRUST = "--trust";

    private final Identity identity;
    private final String authorization;

    private CommandLogin(Identity identity) {
        this.identity = identity;
        this.authorization =
                identity.user().isEmpty() ? "" : identity.credentials().authorization();
    }

    /** Adds the options that {@link #of} reads. */
    public static CommandSpec addOptions(CommandSpec command) {
        return command.addOption(option(USER, "NAME", "Username for authentication (env: " + EnvVariables.USER + ")."))
                .addOption(option(
                        PASSWORD_FILE,
                        "FILE",
                        "File whose first line is the password (env: " + EnvVariables.PASSWORD_FILE
                                + "). Default: prompt."))
                .addOption(option(
                        CERTIFICATE,
                        "FILE",
                        "PEM file with a client certificate and private key, used instead of a password" + " (env: "
                                + EnvVariables.CERTIFICATE + ")."))
                .addOption(option(
                        TRUST,
                        "FILE",
                        "PEM file with the server or CA certificate, for servers with --security on" + " (env: "
                                + EnvVariables.TRUST + ")."));
    }

    private static OptionSpec option(String name, String label, String description) {
        return OptionSpec.builder(name)
                .type(String.class)
                .paramLabel(label)
                .description(description)
                .build();
    }

    /**
     * Returns the configured login, or empty if no option or environment variable implies TLS. May prompt for the
     * password.
     */
    public static Optional<CommandLogin> of(ParseResult command, Map<String, String> environment) {
        Identity identity = new Identity(
                        command.matchedOptionValue(USER, ""),
                        command.matchedOptionValue(PASSWORD_FILE, ""),
                        command.matchedOptionValue(CERTIFICATE, ""),
                        command.matchedOptionValue(TRUST, ""))
                .or(Identity.of(environment));
        return identity.equals(Identity.NONE) ? Optional.empty() : Optional.of(new CommandLogin(identity));
    }

    /** Creates an anonymous login that trusts the given CA. */
    public static CommandLogin trusting(Path caFile) {
        return new CommandLogin(new Identity("", "", "", caFile.toString()));
    }

    /** Removes the {@code tls://} prefix from an address, if present. */
    public static String withoutScheme(String address) {
        return address.startsWith(TLS) ? address.substring(TLS.length()) : address;
    }

    /** Returns the {@code authorization} header value, or an empty string if no user is set. */
    public String authorization() {
        return authorization;
    }

    /** Returns the PEM file with trusted certificates, or empty to use the JVM's trust store. */
    public Optional<Path> trust() {
        return identity.trust().isEmpty() ? Optional.empty() : Optional.of(Path.of(identity.trust()));
    }

    /** Creates an SSL context for TLS connections. */
    public SSLContext sslContext() {
        return identity.sslContext();
    }
}
