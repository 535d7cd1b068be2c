/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.platform;

import java.net.SocketOption;
import java.util.Map;
import jdk.net.ExtendedSocketOptions;

/** Keepalive timing for connections whose protocol has no heartbeat. */
public final class TcpKeepAlive {
    /** The idle time before the first probe. */
    public static final int IDLE_SECONDS = 30;

    /** The time between probes. */
    public static final int INTERVAL_SECONDS = 10;

    /** The number of unanswered probes after which the connection closes. */
    public static final int PROBES = 3;

    /** With {@code SO_KEEPALIVE}, these options close an idle connection to a lost peer after one minute instead of two hours. */
    public static final Map<SocketOption<Integer>, Integer> OPTIONS = Map.of(
            ExtendedSocketOptions.TCP_KEEPIDLE,
            IDLE_SECONDS,
            ExtendedSocketOptions.TCP_KEEPINTERVAL,
            INTERVAL_SECONDS,
            ExtendedSocketOptions.TCP_KEEPCOUNT,
            PROBES);

    private TcpKeepAlive() {}
}
