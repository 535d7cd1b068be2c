/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.flow;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The pause before something that has failed is tried again. It doubles with each failure in a row, so that what is away is
 * rarely called. Times are in milliseconds, from whatever clock the caller uses.
 */
public final class Backoff {
    private final long firstMillis;
    private final long longestMillis;
    private int failures;
    private long failedAt;
    private long until;

    /**
     * A pause that begins short and is bounded.
     *
     * @param firstMillis after the first failure, at least 1
     * @param longestMillis at least {@code firstMillis}; the same for a pause that does not grow
     */
    public Backoff(long firstMillis, long longestMillis) {
        this.firstMillis = firstMillis;
        this.longestMillis = longestMillis;
    }

    /** Whether it is too early for the next attempt. A clock that has been set back does not make the pause longer. */
    public boolean isResting(long now) {
        return now < until && now >= failedAt;
    }

    /** Whether the last attempt has failed. */
    public boolean isFailing() {
        return failures > 0;
    }

    /** Whether it was tried more than once, and failed each time. */
    public boolean hasFailedAgain() {
        return failures > 1;
    }

    public void failed(long now) {
        failedAt = now;
        until = now + millisAfter(failures, firstMillis, longestMillis);
        failures++;
    }

    /**
     * Counts a failure for a caller that sets a timer. The second half of the pause is random, so that those who have failed together do
     * not come back together. Not for state machines, which have to be deterministic.
     *
     * @return more than half of the pause, and at most all of it
     */
    public Duration nextWithJitter() {
        long whole = millisAfter(failures++, firstMillis, longestMillis);
        return Duration.ofMillis(1 + ThreadLocalRandom.current().nextLong(whole / 2, whole));
    }

    public void succeeded() {
        failures = 0;
        until = 0;
    }

    /**
     * The pause as a number, for callers that keep the time of the next attempt themselves.
     *
     * @param failures in a row before this one
     */
    public static long millisAfter(int failures, long firstMillis, long longestMillis) {
        int doublings = Math.min(failures, Long.numberOfLeadingZeros(firstMillis) - 1);
        return Math.min(longestMillis, firstMillis << doublings);
    }
}
