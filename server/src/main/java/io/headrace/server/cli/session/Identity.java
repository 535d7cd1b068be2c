/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import io.headrace.security.Pem;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.settings.FileProblem;
import io.headrace.server.settings.Variables;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Map;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/**
 * As whom a command talks to a server, and how it knows the server. Passwords are never among the arguments, which other users of the
 * machine can see.
 *
 * @param user empty for nobody
 * @param passwordFile whose first line is the password; empty if he is asked for it
 * @param certificate PEM file with a certificate and its private key, which says who the user is; empty if there is none
 * @param trust PEM file with the certificate of the server or its authority; empty for what Java trusts
 */
public record Identity(String user, String passwordFile, String certificate, String trust) {
    public static final Identity NONE = new Identity("", "", "", "");

    /** What variables of the environment say. */
    static Identity of(Map<String, String> environment) {
        return new Identity(
                environment.getOrDefault(Variables.USER, ""),
                environment.getOrDefault(Variables.PASSWORD_FILE, ""),
                environment.getOrDefault(Variables.CERTIFICATE, ""),
                environment.getOrDefault(Variables.TRUST, ""));
    }

    /**
     * This one, and what it leaves open as {@code defaults} has it. Who names a user or a certificate does not get the name, password
     * or certificate of somebody else.
     */
    Identity or(Identity defaults) {
        boolean isOther =
                namesSomebody() && defaults.namesSomebody() && (user.isEmpty() || !user.equals(defaults.user));
        Identity own = isOther ? NONE : defaults;
        return new Identity(
                or(user, own.user),
                or(passwordFile, own.passwordFile),
                or(certificate, own.certificate),
                or(trust, defaults.trust));
    }

    boolean namesSomebody() {
        return !user.isEmpty() || !certificate.isEmpty();
    }

    private static String or(String said, String otherwise) {
        return said.isEmpty() ? otherwise : said;
    }

    /**
     * The same options, with this login and trust.
     *
     * @throws CommandException if one of the files cannot be read
     */
    public ClientOptions addTo(ClientOptions options) {
        ClientOptions known = trust.isEmpty() ? options : options.withTrust(readable(trust));
        ClientOptions certified = certificate.isEmpty() ? known : known.withCertificate(readable(certificate));
        return user.isEmpty() ? certified : certified.withCredentials(credentials());
    }

    /** The client reads a certificate when it connects, and would try again until its deadline. */
    private static Path readable(String file) {
        return read(file, bytes -> Path.of(file));
    }

    public Credentials credentials() {
        return Credentials.password(user, password(passwordFile, "Password of " + user + ": "));
    }

    /** Reads a password from a file, or asks for it on the terminal. */
    @SuppressWarnings("SystemConsoleNull") // From JDK 22 on it reads standard input in that case, which does as well.
    public static String password(String file, String prompt) {
        if (!file.isEmpty()) {
            try {
                return Files.readAllLines(Path.of(file)).stream().findFirst().orElse("");
            } catch (IOException e) {
                throw CommandException.failed("the password file " + file + " cannot be read: " + FileProblem.of(e));
            }
        }
        java.io.Console terminal = System.console();
        char[] typed = terminal == null ? null : terminal.readPassword("%s", prompt);
        if (typed == null) {
            throw CommandException.badUsage(
                    "there is no terminal to ask for the password: name a file with --password-file");
        }
        return new String(typed);
    }

    /** For connections by HTTPS. */
    public SSLContext tls() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            KeyManager[] own = null;
            if (!certificate.isEmpty()) {
                KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
                factory.init(read(certificate, Pem::own), new char[0]);
                own = factory.getKeyManagers();
            }
            TrustManager[] trusted = null;
            if (!trust.isEmpty()) {
                TrustManagerFactory factory =
                        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
                factory.init(read(trust, Pem::trusted));
                trusted = factory.getTrustManagers();
            }
            context.init(own, trusted, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java has no TLS", e);
        }
    }

    private interface Reader<T> {
        T read(byte[] file) throws IOException;
    }

    private static <T> T read(String file, Reader<T> reader) {
        try {
            return reader.read(Files.readAllBytes(Path.of(file)));
        } catch (IOException e) {
            throw CommandException.failed("the certificate " + file + " cannot be used: " + FileProblem.of(e));
        }
    }
}
