/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.platform;

import java.io.EOFException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;

/** Describes failed connection attempts. */
public final class ConnectErrorMessages {
    /** The description of a port without a listener. */
    public static final String REFUSED = "connection refused";

    private ConnectErrorMessages() {}

    /** Returns the description of a timeout. */
    public static String timedOut(int timeoutMillis) {
        return "timed out after " + timeoutMillis + " ms";
    }

    /** Returns a short description of a connection failure. */
    public static String describe(Throwable cause, int timeoutMillis) {
        if (cause instanceof UnknownHostException) {
            return "unknown host";
        }
        if (cause instanceof SocketTimeoutException) {
            return timedOut(timeoutMillis);
        }
        if (cause instanceof EOFException) {
            return "connection closed by peer";
        }
        if (cause instanceof NoRouteToHostException) {
            return "no route to host";
        }
        return cause instanceof ConnectException ? REFUSED : String.valueOf(cause.getMessage());
    }
}
