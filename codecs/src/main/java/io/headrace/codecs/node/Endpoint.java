/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.node;

/**
 * The advertised address of a server.
 *
 * @param host the host name or IP address
 * @param port the port, from 0 to 65535
 */
public record Endpoint(String host, int port) {
    public Endpoint {
        if (host.isEmpty() || host.contains("/") || port < 0 || port > 65_535) {
            throw new IllegalArgumentException("invalid host \"" + host + "\" or port " + port);
        }
    }

    /** Parses the format produced by {@link #toString}. */
    public static Endpoint parse(String text) {
        int colon = text.lastIndexOf(':');
        if (colon < 1) {
            throw new IllegalArgumentException("expected host:port (for example 10.0.0.1:9090), got \"" + text + "\"");
        }
        String host = text.substring(0, colon);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        }
        try {
            return new Endpoint(host, Integer.parseInt(text.substring(colon + 1)));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    "expected host:port (for example 10.0.0.1:9090), got \"" + text + "\"", e);
        }
    }

    /** Returns {@code host:port}, with brackets around an IPv6 address. */
    @Override
    public String toString() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
