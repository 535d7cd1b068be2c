/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import java.nio.file.Path;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/** Credentials and TLS settings that diagnostic commands use to connect to a secured server. */
public final class CommandLogin {
    private static final String TLS = "tls://";

    private final Identity identity;
    private final String authorization;

    CommandLogin(Identity identity) {
        this.identity = identity;
        this.authorization =
                identity.user().isEmpty() ? "" : identity.credentials().authorization();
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

    /** Loads the client certificate and its private key, or returns empty if no certificate is set. */
    public Optional<KeyManagerFactory> keyManagerFactory() {
        return identity.keyManagerFactory();
    }
}
