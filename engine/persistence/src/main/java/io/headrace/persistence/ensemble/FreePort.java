/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/** Looks whether a port is free before a server starts there, whose own failure would be less clear. */
final class FreePort {
    private FreePort() {}

    /**
     * Returns if {@code who} can listen on a port. 0 stands for any free one.
     *
     * @throws EnsembleException if it cannot
     */
    static void check(String who, InetAddress host, int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(host, port));
        } catch (IOException e) {
            throw new EnsembleException(
                    who + " cannot listen on port " + port + " of " + host.getHostAddress() + " (" + e.getMessage()
                            + "): stop the program that has it, or choose another port",
                    e);
        }
    }
}
