/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Chooses free loopback ports for servers that bind them later. Avoids the range of outgoing connections, which could
 * take a port in between.
 */
final class PortAllocator {
    private static final int FIRST = 10_200;
    private static final int COUNT = 1_800;

    private int offset = ThreadLocalRandom.current().nextInt(COUNT);

    String next() throws IOException {
        for (int attempt = 1; ; attempt++) {
            try (ServerSocket socket =
                    new ServerSocket(FIRST + offset++ % COUNT, 1, InetAddress.getLoopbackAddress())) {
                return Integer.toString(socket.getLocalPort());
            } catch (BindException e) {
                if (attempt == COUNT) {
                    throw e;
                }
            }
        }
    }

    /** Returns an entry for the setting {@code members}. */
    String nextMember() throws IOException {
        return "127.0.0.1:" + next() + ":" + next() + ":" + next();
    }
}
