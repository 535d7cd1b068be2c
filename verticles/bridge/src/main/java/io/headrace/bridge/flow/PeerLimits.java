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

    /** The approximate memory of an idle subscription or watch, excluding its segments. */
    public static final long SUBSCRIPTION_BYTES = 2 << 10;

    private static final long POSITION_BYTES_PER_SEGMENT = 64;
    private static final long TAIL_READER_BYTES = 8 << 10;

    /** The client's state for a segment that is being read. */
    public static final long READER_BYTES_PER_SEGMENT = 2 << 10;

    /** Adds the waiting read in the segment store, where all peers of a gateway have one share. */
    private static final long TAIL_BYTES_PER_SEGMENT = READER_BYTES_PER_SEGMENT + (2 << 10);

    private PeerLimits() {}

    /** Estimates the memory of an idle subscription or watch, excluding its feed. */
    public static long subscriptionBytes(int segments) {
        return SUBSCRIPTION_BYTES + segments * POSITION_BYTES_PER_SEGMENT;
    }

    /** Estimates the memory of a reader that waits at the end of its segments, excluding events. */
    public static long tailReaderBytes(int segments) {
        return TAIL_READER_BYTES + segments * TAIL_BYTES_PER_SEGMENT;
    }
}
