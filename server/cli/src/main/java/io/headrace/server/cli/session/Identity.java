/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import io.headrace.pem.Pem;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.settings.EnvVariables;
import io.headrace.server.settings.IoErrorMessages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/**
 * The credentials and trust settings of a command. Passwords are never passed as arguments, because arguments are
 * visible to other local users.
 *
 * @param user the username, or empty for none
 * @param passwordFile a file whose first line is the password, or empty to prompt
 * @param certificate a PEM file with the client certificate and private key, or empty for none
 * @param trust a PEM file with the server or CA certificate, or empty to use the JVM's trust store
 */
public record Identity(String user, String passwordFile, String certificate, String trust) {
    public static final Identity NONE = new Identity("", "", "", "");

    /** Reads an identity from environment variables. */
    static Identity of(Map<String, String> environment) {
        return new Identity(
                environment.getOrDefault(EnvVariables.USER, ""),
                environment.getOrDefault(EnvVariables.PASSWORD_FILE, ""),
                environment.getOrDefault(EnvVariables.CERTIFICATE, ""),
                environment.getOrDefault(EnvVariables.TRUST, ""));
    }

    /**
     * Returns this identity with unset fields taken from {@code defaults}. An identity with a user or certificate never
     * inherits the credentials of a different principal.
     */
    Identity or(Identity defaults) {
        boolean isOtherPrincipal =
                hasPrincipal() && defaults.hasPrincipal() && (user.isEmpty() || !user.equals(defaults.user));
        Identity inherited = isOtherPrincipal ? NONE : defaults;
        return new Identity(
                or(user, inherited.user),
                or(passwordFile, inherited.passwordFile),
                or(certificate, inherited.certificate),
                or(trust, defaults.trust));
    }

    boolean hasPrincipal() {
        return !user.isEmpty() || !certificate.isEmpty();
    }

    private static String or(String value, String fallback) {
        return value.isEmpty() ? fallback : value;
    }

    /**
     * Returns a copy of the options with these credentials and trust settings.
     *
     * @throws CommandException if a file cannot be read
     */
    public ClientOptions addTo(ClientOptions options) {
        ClientOptions withTrust = trust.isEmpty() ? options : options.withTrust(requireReadable(trust));
        ClientOptions withCertificate =
                certificate.isEmpty() ? withTrust : withTrust.withCertificate(requireReadable(certificate));
        return user.isEmpty() ? withCertificate : withCertificate.withCredentials(credentials());
    }

    /**
     * Fails fast if a certificate is unreadable. The client reads it only on connect and would retry until its
     * deadline.
     */
    private static Path requireReadable(String file) {
        return read(file, bytes -> Path.of(file));
    }

    public Credentials credentials() {
        return Credentials.password(user, readPassword(passwordFile, "Password for " + user + ": "));
    }

    /** Reads a password from a file, or prompts on the terminal if {@code file} is empty. */
    @SuppressWarnings("SystemConsoleNull") // JDK 22+ falls back to standard input, which is acceptable.
    public static String readPassword(String file, String prompt) {
        if (!file.isEmpty()) {
            try {
                return Files.readAllLines(Path.of(file)).stream().findFirst().orElse("");
            } catch (IOException e) {
                throw CommandException.failed("cannot read password file " + file + ": " + IoErrorMessages.describe(e));
            }
        }
        java.io.Console terminal = System.console();
        char[] typed = terminal == null ? null : terminal.readPassword("%s", prompt);
        if (typed == null) {
            throw CommandException.badUsage("cannot prompt for a password without a terminal; use --password-file");
        }
        return new String(typed);
    }

    /** Creates an SSL context for HTTPS connections. */
    public SSLContext sslContext() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            KeyManager[] keyManagers =
                    keyManagerFactory().map(KeyManagerFactory::getKeyManagers).orElse(null);
            TrustManager[] trusted = null;
            if (!trust.isEmpty()) {
                TrustManagerFactory factory =
                        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
                factory.init(read(trust, Pem::trustStore));
                trusted = factory.getTrustManagers();
            }
            context.init(keyManagers, trusted, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot initialize TLS in this JVM", e);
        }
    }

    /** Loads the client certificate and its private key, or returns empty if no certificate is set. */
    Optional<KeyManagerFactory> keyManagerFactory() {
        if (certificate.isEmpty()) {
            return Optional.empty();
        }
        try {
            KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            factory.init(read(certificate, Pem::keyStore), new char[0]);
            return Optional.of(factory);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot initialize TLS in this JVM", e);
        }
    }

    private interface Reader<T> {
        T read(byte[] file) throws IOException;
    }

    private static <T> T read(String file, Reader<T> reader) {
        try {
            return reader.read(Files.readAllBytes(Path.of(file)));
        } catch (IOException e) {
            throw CommandException.failed("cannot load certificate " + file + ": " + IoErrorMessages.describe(e));
        }
    }
}
