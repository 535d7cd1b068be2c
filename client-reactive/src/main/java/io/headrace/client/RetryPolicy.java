/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.codecs.flow.Backoff;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Controls how often a consumer attempts to process an event. The delay doubles after each failed attempt.
 *
 * <p>After 16 consecutive failures, the consumer assumes that a dependency is down. Until a call succeeds, it then starts
 * only one call per {@code initialDelay}, or one per second if that is more.
 *
 * <p>Build an instance from a factory method and the {@code with} methods. They throw {@link IllegalArgumentException}
 * for an invalid value.
 */
public final class RetryPolicy {

    private final int maxAttempts;
    private final Duration initialDelay;
    private final Duration maxDelay;

    private RetryPolicy(int maxAttempts, Duration initialDelay, Duration maxDelay) {
        if (maxAttempts < 1) {
            throw new IllegalArgumentException("maxAttempts must be at least 1, got " + maxAttempts);
        }
        ConsumerOptions.checkRange("initialDelay", initialDelay, Duration.ofMillis(1));
        ConsumerOptions.checkRange("maxDelay", maxDelay, initialDelay);
        this.maxAttempts = maxAttempts;
        this.initialDelay = initialDelay;
        this.maxDelay = maxDelay;
    }

    /** Returns the number of attempts, including the first; at least 1. */
    public int maxAttempts() {
        return maxAttempts;
    }

    /** Returns the delay before the second attempt, at least 1 ms. */
    public Duration initialDelay() {
        return initialDelay;
    }

    /** Returns the longest delay, from {@code initialDelay} to one day. */
    public Duration maxDelay() {
        return maxDelay;
    }

    /** Returns a policy with the given number of attempts, and delays that grow from 100 ms to 30 seconds. */
    public static RetryPolicy attempts(int maxAttempts) {
        return new RetryPolicy(maxAttempts, Duration.ofMillis(100), Duration.ofSeconds(30));
    }

    /** Returns the delay that follows the given failed attempt, counted from 1. */
    public Duration delayAfter(int attempt) {
        return Duration.ofMillis(Backoff.delayMillis(attempt - 1, initialDelay.toMillis(), maxDelay.toMillis()));
    }

    /** Returns a copy with the given first and longest delay. */
    public RetryPolicy withDelays(Duration initial, Duration max) {
        return new RetryPolicy(maxAttempts, initial, max);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof RetryPolicy that
                && maxAttempts == that.maxAttempts
                && initialDelay.equals(that.initialDelay)
                && maxDelay.equals(that.maxDelay);
    }

    @Override
    public int hashCode() {
        return Objects.hash(maxAttempts, initialDelay, maxDelay);
    }

    @Override
    public String toString() {
        return "RetryPolicy[maxAttempts=" + maxAttempts + ", initialDelay=" + initialDelay + ", maxDelay=" + maxDelay
                + "]";
    }
}
