/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies backpressure from long-term storage by pausing writers while the backlog in the log is at its limit. Writers
 * resume as soon as the backlog shrinks slightly, so slow storage causes frequent short pauses that throttle writers to
 * its throughput. Only the first pause is logged until the backlog falls one eighth below the limit.
 *
 * <p>{@link #holds} must be called from a single thread. The other methods are thread-safe.
 */
final class LagBound {
    private static final Logger LOG = LoggerFactory.getLogger(LagBound.class);
    private static final long MIB = 1L << 20;

    /** Fraction of the limit that must be free before writers resume. */
    private static final double STEP = 1.0 / 1024;

    /** Fraction of the limit that must be free before the end of throttling is logged. */
    private static final double ROOM = 1.0 / 8;

    private final long mostBytes;
    private boolean holds;
    private volatile boolean isReached;

    LagBound(long mostBytes) {
        this.mostBytes = mostBytes;
    }

    /**
     * Updates the state and returns whether writers must be paused.
     *
     * @param waitingBytes the backlog in the log
     * @param problem supplies the error of the last storage operation, or an empty string if it succeeded
     */
    boolean holds(long waitingBytes, Supplier<String> problem) {
        if (waitingBytes >= mostBytes) {
            holds = true;
            if (!isReached) {
                isReached = true;
                LOG.warn(
                        "Long-term storage backlog reached its limit at {} MiB; throttling writers. {}",
                        waitingBytes / MIB,
                        problem.get());
            }
        } else if (waitingBytes < mostBytes * (1 - STEP)) {
            holds = false;
            if (isReached && waitingBytes < mostBytes * (1 - ROOM)) {
                isReached = false;
                LOG.info(
                        "Long-term storage backlog is down to {} MiB; writers are no longer throttled",
                        waitingBytes / MIB);
            }
        }
        return holds;
    }

    /**
     * Returns whether writers are being throttled. Unlike {@link #holds}, this does not toggle with each short pause,
     * so it is suitable for alerts.
     */
    boolean isReached() {
        return isReached;
    }

    long mostBytes() {
        return mostBytes;
    }
}
