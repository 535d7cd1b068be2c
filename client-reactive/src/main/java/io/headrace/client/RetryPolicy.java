/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.codecs.flow.Backoff;
import java.time.Duration;

/**
 * Controls how often a consumer attempts to process an event. The delay doubles after each failed attempt.
 *
 * <p>After 16 consecutive failures, the consumer assumes that a dependency is down. Until a call succeeds, it then starts
 * only one call per {@code initialDelay}, or one per second if that is more.
 *
 * @param maxAttempts the number of attempts, including the first; at least 1
 * @param initialDelay the delay before the second attempt, at least 1 ms
 * @param maxDelay the longest delay, from {@code initialDelay} to one day
 */
public record RetryPolicy(int maxAttempts, Duration initialDelay, Duration maxDelay) {

    /** @throws IllegalArgumentException if a value is out of range */
    public RetryPolicy {
        if (maxAttempts < 1) {
            throw new IllegalArgumentException("maxAttempts must be at least 1, got " + maxAttempts);
        }
        ConsumerOptions.checkRange("initialDelay", initialDelay, Duration.ofMillis(1));
        ConsumerOptions.checkRange("maxDelay", maxDelay, initialDelay);
    }

    /** Returns a policy with the given number of attempts, and delays that grow from 100 ms to 30 seconds. */
    public static RetryPolicy attempts(int maxAttempts) {
        return new RetryPolicy(maxAttempts, Duration.ofMillis(100), Duration.ofSeconds(30));
    }

    /** Returns the delay that follows the given failed attempt, counted from 1. */
    public Duration delayAfter(int attempt) {
        return Duration.ofMillis(Backoff.delayMillis(attempt - 1, initialDelay.toMillis(), maxDelay.toMillis()));
    }
}
