/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

/**
 * The address and connection limits of the controller listener.
 *
 * @param host the bind address
 * @param port the port to bind, or 0 for an ephemeral port
 * @param maxConnections the maximum number of connections, which {@code ConnectionLimiter} divides among their owners
 * @param initialIdleSeconds the idle timeout for connections that have not sent any data; gRPC clients send data immediately
 * @param idleSeconds the idle timeout for all other connections; must exceed the time that a call waits for its
 *     response
 * @param callBytes the limit for received calls across all connections, and separately for decoded requests and for unsent
 *     responses. One owner gets half of each
 */
public record ControlOptions(
        String host, int port, int maxConnections, int initialIdleSeconds, int idleSeconds, long callBytes) {
    private static final int INITIAL_IDLE_SECONDS = 10;
    private static final int IDLE_SECONDS = 300;
    private static final long CALL_BYTES = 64L << 20;

    public ControlOptions(String host, int port, int maxConnections) {
        this(host, port, maxConnections, INITIAL_IDLE_SECONDS, IDLE_SECONDS, CALL_BYTES);
    }
}
