/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Ports for programs that cannot choose their own. They stay free until such a program listens there, and while it is down: the system
 * gives out ports from 32768 on, and these are below.
 */
public final class FreePorts {
    private static final int FIRST = 12_000;
    private static final int END = 32_000;

    private static int last = ThreadLocalRandom.current().nextInt(FIRST, END);

    private FreePorts() {}

    /** A port that nobody uses, another one each time. */
    public static synchronized int next() {
        for (int tried = FIRST; tried < END; tried++) {
            last = last + 1 < END ? last + 1 : FIRST;
            if (isFree(last)) {
                return last;
            }
        }
        throw new IllegalStateException("there is no free port");
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
