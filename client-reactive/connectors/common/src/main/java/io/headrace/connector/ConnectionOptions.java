/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import java.io.IOException;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * Immutable connection and authentication options for a job. They are serialized to all of the job's processes and
 * appear in plans and savepoints, so they contain file paths instead of secrets. The files must be readable by every
 * process.
 *
 * @param controller comma-separated addresses of one cluster, each {@code tcp://host:port} or {@code tls://host:port}
 * @param user the username, or empty if password authentication is not used
 * @param passwordFile a file with the password on its first line; must be set together with {@code user}
 * @param tokenFile a file with an OpenID access token on its first line, reread for each request; empty if unused
 * @param trust a PEM file with trusted CA certificates, or empty to use the JVM's default trust store
 */
public record ConnectionOptions(String controller, String user, String passwordFile, String tokenFile, String trust)
        implements Serializable {

    /**
     * Validates the options.
     *
     * @throws IllegalArgumentException if the options conflict or an address is invalid
     */
    public ConnectionOptions {
        if (user.isEmpty() != passwordFile.isEmpty()) {
            throw new IllegalArgumentException("user and password file must be set together");
        }
        if (!user.isEmpty() && !tokenFile.isEmpty()) {
            throw new IllegalArgumentException("user and token file are mutually exclusive");
        }
        ClientOptions.of(parseAddresses(controller));
    }

    /**
     * Creates options for a server that does not require authentication.
     *
     * @throws IllegalArgumentException if an address is invalid
     */
    public static ConnectionOptions of(String controller) {
        return new ConnectionOptions(controller, "", "", "", "");
    }

    /**
     * Converts these options to client options, reading the password file if one is set.
     *
     * @throws UncheckedIOException if a file cannot be read on this host
     */
    ClientOptions toClientOptions() {
        ClientOptions options = ClientOptions.of(parseAddresses(controller));
        if (!trust.isEmpty()) {
            options = options.withTrust(Path.of(trust));
        }
        if (!user.isEmpty()) {
            return options.withCredentials(Credentials.password(user, readFirstLine(passwordFile)));
        }
        return tokenFile.isEmpty()
                ? options
                : options.withCredentials(Credentials.accessToken(() -> readFirstLine(tokenFile)));
    }

    /**
     * Parses an address list. Addresses without a scheme inherit the first one's, so the list printed by a cluster is
     * accepted.
     */
    private static URI[] parseAddresses(String controller) {
        String first = controller.strip();
        String scheme = first.substring(0, first.indexOf("://") + 1);
        List<URI> all = Arrays.stream(controller.split(","))
                .map(String::strip)
                .filter(address -> !address.isEmpty())
                .map(address -> URI.create(address.contains("://") ? address : scheme + "//" + address))
                .toList();
        return all.toArray(new URI[0]);
    }

    private static String readFirstLine(String file) {
        try {
            return Files.readAllLines(Path.of(file)).stream().findFirst().orElse("");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read file " + file + " on this host", e);
        }
    }
}
