/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.netty.channel.ConnectTimeoutException;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import java.io.EOFException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.Optional;

/** Checks whether an address is reachable by opening a TCP connection and closing it immediately. Thread-safe. */
public final class TcpProbe {
    private static final String REFUSED = "connection refused";

    private final NetClient client;
    private final int timeoutMillis;

    /**
     * Creates a probe.
     *
     * @param timeoutMillis the connect timeout
     */
    public TcpProbe(Vertx vertx, int timeoutMillis) {
        this.client = vertx.createNetClient(new NetClientOptions().setConnectTimeout(timeoutMillis));
        this.timeoutMillis = timeoutMillis;
    }

    /** Attempts to connect. The future never fails; its result is a short error description, or empty on success. */
    public Future<Optional<String>> probe(Endpoint endpoint) {
        return client.connect(endpoint.port(), endpoint.host())
                .map(socket -> {
                    var unused = socket.close();
                    return Optional.<String>empty();
                })
                .otherwise(cause -> Optional.of(describeFailure(cause, timeoutMillis)));
    }

    /** Attempts to connect. The future never fails; its result is whether the host refused the connection. */
    public Future<Boolean> isRefused(Endpoint endpoint) {
        return probe(endpoint).map(failure -> failure.equals(Optional.of(REFUSED)));
    }

    /** Returns a short description of a connection failure. */
    public static String describeFailure(Throwable cause, int timeoutMillis) {
        if (cause instanceof UnknownHostException) {
            return "unknown host";
        }
        if (cause instanceof ConnectTimeoutException || cause instanceof SocketTimeoutException) {
            return "timed out after " + timeoutMillis + " ms";
        }
        if (cause instanceof EOFException) {
            return "connection closed by peer";
        }
        if (cause instanceof NoRouteToHostException) {
            return "no route to host";
        }
        return cause instanceof ConnectException ? REFUSED : String.valueOf(cause.getMessage());
    }
}
