/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.node.NodeLimits;

/**
 * The address and connection limits of the segment store listener.
 *
 * @param host the bind address
 * @param port the port to bind, or 0 for an ephemeral port
 * @param controllerPort logged as a hint when a controller client connects to this port by mistake; 0 if unknown
 * @param connections the maximum number of connections; further ones are rejected
 * @param requestBytes the size of in-flight appends and requests at which a connection is paused, excluding segment
 *     reads
 * @param bindingBytes the budget for the writers and pending reads of all connections, of which one owner gets half
 * @param unsentBytes the size of unsent replies at which a connection is paused; reads return less data as usage
 *     approaches it
 * @param limits the limits for incomplete commands and unsent replies across all connections
 */
public record WireOptions(
        String host,
        int port,
        int controllerPort,
        int connections,
        int requestBytes,
        long bindingBytes,
        int unsentBytes,
        WireLimits limits) {

    /** The default options, which use the loopback address and the standard Pravega ports. */
    public static final WireOptions DEFAULT = new WireOptions(
            "127.0.0.1",
            12345,
            9090,
            NodeLimits.DEFAULT_CONNECTIONS,
            16 << 20,
            // Two owners together then stay within the quarter of the heap that the partitions allow.
            Runtime.getRuntime().maxMemory() / 8 * 3,
            8 << 20,
            WireLimits.DEFAULT);

    public WireOptions {
        if (port < 0 || port > 65_535) {
            throw new IllegalArgumentException("port must be between 0 and 65535, got " + port);
        }
        if (connections < 1 || requestBytes < 1 || bindingBytes < 1 || unsentBytes < 1) {
            throw new IllegalArgumentException("limits must be positive, got connections=" + connections
                    + ", requestBytes=" + requestBytes + ", bindingBytes=" + bindingBytes
                    + ", unsentBytes=" + unsentBytes);
        }
    }

    /** Returns a copy with the given bind address. */
    public WireOptions withAddress(String newHost, int newPort) {
        return with(newHost, newPort, controllerPort, connections, limits);
    }

    /** Returns a copy with the given controller port. */
    public WireOptions withControllerPort(int newControllerPort) {
        return with(host, port, newControllerPort, connections, limits);
    }

    /** Returns a copy with the given connection limit. */
    public WireOptions withMaxConnections(int newConnections) {
        return with(host, port, controllerPort, newConnections, limits);
    }

    /** Returns a copy with the given limits. */
    public WireOptions withLimits(WireLimits newLimits) {
        return with(host, port, controllerPort, connections, newLimits);
    }

    private WireOptions with(
            String newHost, int newPort, int newControllerPort, int newConnections, WireLimits newLimits) {
        return new WireOptions(
                newHost,
                newPort,
                newControllerPort,
                newConnections,
                requestBytes,
                bindingBytes,
                unsentBytes,
                newLimits);
    }
}
