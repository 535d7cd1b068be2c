/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.flow;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Exponential backoff for retries. The delay doubles with each consecutive failure, to limit calls to an unavailable
 * service. Times are in milliseconds and come from the caller's clock.
 */
public final class Backoff {
    private final long firstMillis;
    private final long longestMillis;
    private int failures;
    private long failedAt;
    private long until;

    /**
     * Creates a backoff with an initial and a maximum delay.
     *
     * @param firstMillis the delay after the first failure, at least 1
     * @param longestMillis the maximum delay, at least {@code firstMillis}; use the same value for a fixed delay
     */
    public Backoff(long firstMillis, long longestMillis) {
        this.firstMillis = firstMillis;
        this.longestMillis = longestMillis;
    }

    /** Returns whether it is too early to retry. Setting the clock back does not extend the delay. */
    public boolean isResting(long now) {
        return now < until && now >= failedAt;
    }

    /** Returns whether the last attempt failed. */
    public boolean isFailing() {
        return failures > 0;
    }

    /** Returns whether at least the last two attempts failed. */
    public boolean hasFailedAgain() {
        return failures > 1;
    }

    public void failed(long now) {
        failedAt = now;
        until = now + millisAfter(failures, firstMillis, longestMillis);
        failures++;
    }

    /**
     * Records a failure and returns a randomized delay, so that callers that fail together do not retry together. State
     * machines must not use this method, because it is not deterministic.
     *
     * @return more than half of the full delay, and at most the full delay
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
     * Computes the delay, for callers that track the retry time themselves.
     *
     * @param failures the number of consecutive failures before this one
     */
    public static long millisAfter(int failures, long firstMillis, long longestMillis) {
        int doublings = Math.min(failures, Long.numberOfLeadingZeros(firstMillis) - 1);
        return Math.min(longestMillis, firstMillis << doublings);
    }
}
