/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.protocol;

import io.headrace.client.HandlerException;
import java.time.Duration;

/**
 * A worker's reason for a failed attempt.
 *
 * @param isPermanent whether the failure policy applies without further attempts
 * @param delayMillis the delay before the next attempt, or {@link #DEFAULT_DELAY}
 */
public record Rejection(String error, boolean isPermanent, long delayMillis) {
    /** Leaves the delay to the retry policy. */
    public static final long DEFAULT_DELAY = -1;

    /** Returns a rejection to which the retry policy applies. */
    public static Rejection of(String error) {
        return new Rejection(error, false, DEFAULT_DELAY);
    }

    /** Returns the argument for {@code Delivery.nack}. */
    public Exception toException() {
        PeerFailure failure = new PeerFailure(error);
        if (isPermanent) {
            return HandlerException.permanent(failure);
        }
        return delayMillis == DEFAULT_DELAY
                ? failure
                : HandlerException.retryAfter(Duration.ofMillis(delayMillis), failure);
    }
}
