/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import java.time.Duration;

/**
 * Decides from periodic samples of a connection whether its peer has gone silent. Time is counted in samples, so a pause
 * of the server does not count against the peer. Performs no I/O. Not thread-safe.
 */
final class PeerWatchdog {
    private static final int SAMPLES_PER_TIMEOUT = 10;

    /**
     * The state of a connection.
     *
     * @param reads the number of socket reads so far, including pongs
     * @param writes the number of completed writes so far
     * @param isWriteBlocked whether the socket has no room for more data
     * @param isReadDeferred whether the server has stopped reading for lack of its own capacity or quota
     */
    record Sample(long reads, long writes, boolean isWriteBlocked, boolean isReadDeferred) {
        /** Returns a sample in which only input from the peer counts. */
        static Sample ofReads(long reads) {
            return new Sample(reads, 0, false, false);
        }
    }

    enum Action {
        NONE,
        PING,
        EXPIRE
    }

    private final int maxSilentSamples;
    private Sample previous;
    private int silentSamples;

    /** Creates a watchdog that is sampled every {@link #intervalMillis}. */
    PeerWatchdog(Sample initial) {
        // The silence may have begun one interval before the first silent sample.
        this(initial, SAMPLES_PER_TIMEOUT - 1);
    }

    PeerWatchdog(Sample initial, int maxSilentSamples) {
        this.maxSilentSamples = maxSilentSamples;
        previous = initial;
    }

    /** Returns how often to call {@link #onSample} for the given timeout. */
    static long intervalMillis(Duration timeout) {
        return timeout.toMillis() / SAMPLES_PER_TIMEOUT;
    }

    Action onSample(Sample sample) {
        // Writes to a dead peer succeed until the socket buffer is full, so only a blocked write proves anything.
        boolean isDraining = previous.isWriteBlocked && sample.writes != previous.writes;
        boolean isAlive = sample.reads != previous.reads || isDraining || sample.isReadDeferred;
        previous = sample;
        silentSamples = isAlive ? 0 : silentSamples + 1;
        if (silentSamples >= maxSilentSamples) {
            return Action.EXPIRE;
        }
        return isAlive || sample.isWriteBlocked ? Action.NONE : Action.PING;
    }
}
