/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/** Checks that a port is available before starting a server, to give a clearer error than the server would. */
final class PortAvailabilityCheck {
    private PortAvailabilityCheck() {}

    /**
     * Verifies that a port can be bound. Port 0 means any free port.
     *
     * @param serverName the server name to use in the error message
     * @throws EnsembleException if binding fails
     */
    static void check(String serverName, InetAddress host, int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(host, port));
        } catch (IOException e) {
            throw new EnsembleException(
                    serverName + " cannot listen on port " + port + " of " + host.getHostAddress() + " ("
                            + e.getMessage() + "); stop the process using it or choose a different port",
                    e);
        }
    }
}
