/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import java.time.Duration;

/** Limits that the bridge and the gateway have in common. */
public final class PeerLimits {
    /** The default maximum size of a request. */
    public static final int MESSAGE_BYTES = 1 << 20;

    /** The default maximum size of all unacknowledged published events. */
    public static final long BYTES_IN_FLIGHT = 64L << 20;

    /** The default interval between checks for idle peers and producers. */
    public static final long TICK_MILLIS = 20_000;

    /** In-flight bytes charged per controller call, which limits a connection to a few dozen concurrent calls. */
    public static final long CALL_BYTES = 16 << 10;

    /**
     * Deadline for calls made on behalf of a request. Shorter than the gateway's response deadline for changes, so that the
     * call's own error is reported.
     */
    public static final Duration CALL_TIMEOUT = Duration.ofSeconds(50);

    private PeerLimits() {}
}
