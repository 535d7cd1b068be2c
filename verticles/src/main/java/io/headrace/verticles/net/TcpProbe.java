/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.headrace.codecs.node.Endpoint;
import io.headrace.platform.ConnectErrorMessages;
import io.netty.channel.ConnectTimeoutException;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import java.util.Optional;

/** Checks whether an address is reachable by opening a TCP connection and closing it immediately. Thread-safe. */
public final class TcpProbe {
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
                .otherwise(cause -> Optional.of(describe(cause)));
    }

    private String describe(Throwable cause) {
        return cause instanceof ConnectTimeoutException
                ? ConnectErrorMessages.timedOut(timeoutMillis)
                : ConnectErrorMessages.describe(cause, timeoutMillis);
    }
}
