/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.net;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Allocates ports that remain free until a server binds them and across server restarts. No port is returned twice, and
 * all are below the ephemeral range, which starts at 32768.
 */
public final class TestPorts {
    private static final int FIRST = 12_000;
    private static final int END = 32_000;

    private static int last = ThreadLocalRandom.current().nextInt(FIRST, END);

    private TestPorts() {}

    /** Returns a free port. */
    public static int next() {
        return next(1);
    }

    /** Returns the first of {@code count} consecutive free ports. */
    public static synchronized int next(int count) {
        int first;
        do {
            first = last + count < END ? last + 1 : FIRST;
            last = first + count - 1;
        } while (!IntStream.rangeClosed(first, last).allMatch(TestPorts::isFree));
        return first;
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException e) {
            return false;
        }
    }
}
