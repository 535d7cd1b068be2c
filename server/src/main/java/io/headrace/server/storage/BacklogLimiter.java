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
 * <p>{@link #paused} must be called from a single thread. The other methods are thread-safe.
 */
final class BacklogLimiter {
    private static final Logger LOG = LoggerFactory.getLogger(BacklogLimiter.class);
    private static final long MIB = 1L << 20;

    /** Fraction of the limit that must be free before writers resume. */
    private static final double RESUME_FRACTION = 1.0 / 1024;

    /** Fraction of the limit that must be free before the end of throttling is logged. */
    private static final double RECOVERED_FRACTION = 1.0 / 8;

    private final long maxBytes;
    private boolean paused;
    private volatile boolean throttling;

    BacklogLimiter(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Updates the state and returns whether writers must be paused.
     *
     * @param backlogBytes the backlog in the log
     * @param problem supplies the error of the last storage operation, or an empty string if it succeeded
     */
    boolean shouldPause(long backlogBytes, Supplier<String> problem) {
        if (backlogBytes >= maxBytes) {
            paused = true;
            if (!throttling) {
                throttling = true;
                LOG.warn(
                        "Long-term storage backlog reached its limit at {} MiB; throttling writers. {}",
                        backlogBytes / MIB,
                        problem.get());
            }
        } else if (backlogBytes < maxBytes * (1 - RESUME_FRACTION)) {
            paused = false;
            if (throttling && backlogBytes < maxBytes * (1 - RECOVERED_FRACTION)) {
                throttling = false;
                LOG.info(
                        "Long-term storage backlog is down to {} MiB; writers are no longer throttled",
                        backlogBytes / MIB);
            }
        }
        return paused;
    }

    /**
     * Returns whether writers are being throttled. Unlike {@link #paused}, this does not toggle with each short pause,
     * so it is suitable for alerts.
     */
    boolean isThrottling() {
        return throttling;
    }

    long maxBytes() {
        return maxBytes;
    }
}
