/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An error with which a handler, or a caller of {@link Delivery#nack}, overrides the {@link RetryPolicy} for one attempt.
 * It is also recognized as the cause of another error.
 */
public final class HandlerException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final @Nullable Duration retryDelay;

    private HandlerException(@Nullable Duration retryDelay, Throwable cause) {
        super(cause.toString(), cause, false, false);
        this.retryDelay = retryDelay;
    }

    /** Returns an error that no retry can fix. The {@link FailurePolicy} applies immediately. */
    public static HandlerException permanent(Throwable cause) {
        return new HandlerException(null, cause);
    }

    /**
     * Returns an error that counts as a failed attempt, with the given delay before the next one. The delay ends early
     * if the event's segment moves to another member.
     *
     * @throws IllegalArgumentException if the delay is negative or longer than one day
     */
    public static HandlerException retryAfter(Duration delay, Throwable cause) {
        return new HandlerException(ConsumerOptions.checkRange("delay", delay, Duration.ZERO), cause);
    }

    /** Returns the delay before the next attempt, or empty if the error is permanent. */
    public Optional<Duration> retryDelay() {
        return Optional.ofNullable(retryDelay);
    }
}
