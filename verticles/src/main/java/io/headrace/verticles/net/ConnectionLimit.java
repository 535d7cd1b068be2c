/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.headrace.codecs.flow.ByteBudget;
import org.slf4j.LoggerFactory;

/** Limits the number of connections of one port. Thread-safe. */
public final class ConnectionLimit {
    /** Some connections for each core, and far below what an operating system allows a process. */
    public static final int DEFAULT = 4096;

    private static final int LOG_LINES_PER_INTERVAL = 5;

    private final String face;
    private final ByteBudget connections;
    private final LogLimiter log =
            new LogLimiter(LoggerFactory.getLogger(ConnectionLimit.class), LOG_LINES_PER_INTERVAL);

    /**
     * Creates the limit of a port.
     *
     * @param face what the log calls the port
     * @param limit maximum number of connections, at least 1
     */
    public ConnectionLimit(String face, int limit) {
        this.face = face;
        this.connections = new ByteBudget(limit);
    }

    /**
     * Counts a connection until {@link #release} is called. Returns false, and logs it, if there are too many: then the
     * caller must close the connection.
     */
    public boolean tryReserve(Object peer) {
        if (connections.tryReserve(1)) {
            return true;
        }
        log.warn(
                "refused a connection from {}: the {} port has reached its limit of {} connections",
                peer,
                face,
                connections.limit());
        return false;
    }

    public void release() {
        connections.release(1);
    }

    /** Connections that are open now. */
    public long open() {
        return connections.inFlight();
    }
}
