/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.platform.LogLimiter;
import org.slf4j.LoggerFactory;

/** Limits the number of connections to one listener. Thread-safe. */
public final class ConnectionLimiter {
    private static final int LOG_LINES_PER_INTERVAL = 5;

    private final String listenerName;
    private final ByteBudget connections;
    private final LogLimiter log =
            new LogLimiter(LoggerFactory.getLogger(ConnectionLimiter.class), LOG_LINES_PER_INTERVAL);

    /**
     * Creates the limiter for one listener.
     *
     * @param listenerName the listener name for log messages
     * @param limit the maximum number of connections, at least 1
     */
    public ConnectionLimiter(String listenerName, int limit) {
        this.listenerName = listenerName;
        this.connections = new ByteBudget(limit);
    }

    /**
     * Counts a connection until {@link #release} is called. If the limit is reached, logs a warning and returns false;
     * the caller must then close the connection.
     */
    public boolean tryReserve(Object peer) {
        if (connections.tryReserve(1)) {
            return true;
        }
        log.warn(
                "Rejected connection from {}: the {} listener has reached its limit of {} connections",
                peer,
                listenerName,
                connections.limit());
        return false;
    }

    public void release() {
        connections.release(1);
    }

    /** Returns the number of open connections. */
    public long openConnections() {
        return connections.inFlight();
    }
}
