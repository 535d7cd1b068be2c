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
 * Where the server of a job is, and who the job acts for. Travels with the job to all its processes, and is shown in plans and
 * written into savepoints. So it has no secrets, but names files that have them, which each of these processes must be able to read.
 *
 * @param controller {@code tcp://host:port}, or {@code tls://host:port} with encryption; several with commas, of one cluster
 * @param user in the server's accounts; empty for nobody
 * @param passwordFile whose first line is his password; needed with a user
 * @param tokenFile whose first line is an access token of an OpenID provider; read anew for each call. Empty if there is none
 * @param trust PEM file with the certificates of authorities that are trusted; empty for those that Java trusts
 */
public record ConnectionOptions(String controller, String user, String passwordFile, String tokenFile, String trust)
        implements Serializable {

    /** @throws IllegalArgumentException if these settings do not go together, or are no addresses */
    public ConnectionOptions {
        if (user.isEmpty() != passwordFile.isEmpty()) {
            throw new IllegalArgumentException("a user and a file with his password are needed together");
        }
        if (!user.isEmpty() && !tokenFile.isEmpty()) {
            throw new IllegalArgumentException("there is a user and a file with a token: leave one of them out");
        }
        ClientOptions.of(addresses(controller));
    }

    /** For servers that ask for no credentials. */
    public static ConnectionOptions of(String controller) {
        return new ConnectionOptions(controller, "", "", "", "");
    }

    /**
     * Settings of a client. Reads the password.
     *
     * @throws UncheckedIOException if a file cannot be read on this machine
     */
    ClientOptions toClientOptions() {
        ClientOptions options = ClientOptions.of(addresses(controller));
        if (!trust.isEmpty()) {
            options = options.withTrust(Path.of(trust));
        }
        if (!user.isEmpty()) {
            return options.withCredentials(Credentials.password(user, firstLine(passwordFile)));
        }
        return tokenFile.isEmpty()
                ? options
                : options.withCredentials(Credentials.accessToken(() -> firstLine(tokenFile)));
    }

    /** The scheme may stand before the first address only, as in the list that a cluster prints. */
    private static URI[] addresses(String controller) {
        String first = controller.strip();
        String scheme = first.substring(0, first.indexOf("://") + 1);
        List<URI> all = Arrays.stream(controller.split(","))
                .map(String::strip)
                .filter(address -> !address.isEmpty())
                .map(address -> URI.create(address.contains("://") ? address : scheme + "//" + address))
                .toList();
        return all.toArray(new URI[0]);
    }

    private static String firstLine(String file) {
        try {
            return Files.readAllLines(Path.of(file)).stream().findFirst().orElse("");
        } catch (IOException e) {
            throw new UncheckedIOException("the file " + file + " cannot be read on this machine", e);
        }
    }
}
