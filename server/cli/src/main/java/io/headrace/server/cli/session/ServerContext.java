/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import io.headrace.platform.ConnectErrorMessages;
import io.headrace.server.cli.text.CommandException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The addresses and credentials for connecting to a server.
 *
 * @param name the context name, or empty if the context is not saved
 * @param controllers comma-separated {@code HOST:PORT} controller addresses, prefixed with {@code tls://} for TLS
 * @param http the HTTP address as {@code HOST:PORT}, or empty for the default port on the first controller's host
 * @param identity the credentials and trust settings
 */
public record ServerContext(String name, String controllers, String http, Identity identity) {
    private static final String TLS = "tls://";
    private static final String DEFAULT_CONTROLLER = "127.0.0.1:9090";
    private static final int HTTP_PORT = 10_081;
    private static final int PROBE_TIMEOUT_MILLIS = 2_000;

    /** A local server on the default ports. */
    public static final ServerContext LOCAL = new ServerContext("", DEFAULT_CONTROLLER, "", Identity.NONE);

    /**
     * Validates the addresses.
     *
     * @throws CommandException if an address is invalid
     */
    public ServerContext {
        var unused = uris(controllers);
        if (!http.isEmpty()) {
            var unusedToo = uri("http", http);
        }
    }

    public ServerContext withIdentity(Identity other) {
        return new ServerContext(name, controllers, http, other);
    }

    private boolean isEncrypted() {
        return controllers.startsWith(TLS);
    }

    public List<URI> controllerUris() {
        return uris(controllers);
    }

    public URI httpUri() {
        String scheme = isEncrypted() ? "https" : "http";
        return http.isEmpty()
                ? URI.create(scheme + "://" + controllerUris().get(0).getHost() + ":" + HTTP_PORT)
                : uri(scheme, http);
    }

    /**
     * Probes the controllers so that a wrong address fails immediately instead of after all retries.
     *
     * @throws CommandException if no controller accepts a connection
     */
    void checkReachable() {
        List<String> problems = new ArrayList<>();
        for (URI controller : controllerUris()) {
            try (Socket socket = new Socket()) {
                socket.connect(new InetSocketAddress(controller.getHost(), controller.getPort()), PROBE_TIMEOUT_MILLIS);
                return;
            } catch (IOException e) {
                problems.add(ConnectErrorMessages.describe(e, PROBE_TIMEOUT_MILLIS));
            }
        }
        throw CommandException.failed("cannot connect to " + controllers
                + (name.isEmpty() ? "" : " from context " + name) + " (" + String.join("; ", problems)
                + "); start a server with headrace standalone, or select one with --controller HOST:PORT or"
                + " headrace context use NAME");
    }

    private static List<URI> uris(String controllers) {
        return Arrays.stream(controllers.split(",", -1))
                .map(controller -> uri(controllers.startsWith(TLS) ? "tls" : "tcp", controller.strip()))
                .toList();
    }

    private static URI uri(String scheme, String address) {
        String plain = address.startsWith(scheme + "://") ? address.substring(scheme.length() + 3) : address;
        try {
            URI uri = URI.create(scheme + "://" + plain);
            if (uri.getHost() != null && uri.getPort() > 0) {
                return uri;
            }
        } catch (IllegalArgumentException e) {
            // Reported below, with an example.
        }
        throw CommandException.badUsage(
                "invalid server address \"" + address + "\"; expected HOST:PORT, such as " + DEFAULT_CONTROLLER);
    }
}
