/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.flow;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Exponential backoff for retries. The delay doubles with each consecutive failure, to limit calls to an unavailable
 * service. Times are in milliseconds and come from the caller's clock.
 */
public final class Backoff {
    private final long initialMillis;
    private final long maxMillis;
    private int failures;
    private long failedAt;
    private long retryAt;

    /**
     * Creates a backoff with an initial and a maximum delay.
     *
     * @param initialMillis the delay after the first failure, at least 1
     * @param maxMillis the maximum delay, at least {@code initialMillis}; use the same value for a fixed delay
     */
    public Backoff(long initialMillis, long maxMillis) {
        this.initialMillis = initialMillis;
        this.maxMillis = maxMillis;
    }

    /** Returns whether it is too early to retry. Setting the clock back does not extend the delay. */
    public boolean isBackingOff(long now) {
        return now < retryAt && now >= failedAt;
    }

    /** Returns whether the last attempt failed. */
    public boolean isFailing() {
        return failures > 0;
    }

    /** Returns whether at least the last two attempts failed. */
    public boolean hasFailedRepeatedly() {
        return failures > 1;
    }

    public void recordFailure(long now) {
        failedAt = now;
        retryAt = now + delayMillis(failures, initialMillis, maxMillis);
        failures++;
    }

    /**
     * Records a failure and returns a randomized delay, so that callers that fail together do not retry together. State
     * machines must not use this method, because it is not deterministic.
     *
     * @return more than half of the full delay, and at most the full delay
     */
    public Duration nextWithJitter() {
        long delay = delayMillis(failures++, initialMillis, maxMillis);
        return Duration.ofMillis(1 + ThreadLocalRandom.current().nextLong(delay / 2, delay));
    }

    public void reset() {
        failures = 0;
        retryAt = 0;
    }

    /**
     * Computes the delay, for callers that track the retry time themselves.
     *
     * @param failures the number of consecutive failures before this one
     */
    public static long delayMillis(int failures, long initialMillis, long maxMillis) {
        int doublings = Math.min(failures, Long.numberOfLeadingZeros(initialMillis) - 1);
        return Math.min(maxMillis, initialMillis << doublings);
    }
}
