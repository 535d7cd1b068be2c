/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.reactivex.rxjava3.core.Single;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides when a segment without new records is idle. Flink's own timer also runs during an outage, so a segment would become idle
 * before its backlog has been read, or before its writers have resent their events.
 *
 * <p>After the timeout, the server must confirm twice that no bytes are unread: if it had stalled, its first response can overtake the
 * appends that waited with it. A confirmation counts only if the reader has been connected for a grace period, in which the writers
 * reconnect too. Confined to the task thread.
 */
final class IdleTimer {
    private static final int CONFIRMATIONS = 2;

    /** The pause before a confirmation is repeated, and the minimum grace period. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Exceeds the writers' retry delays. Without a limit, a proxy that ends connections would disable a long timeout. */
    private static final long MAX_GRACE_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** The number of consecutive confirmations, and the time from which the next one can be requested. */
    private record State(int confirmations, long dueNanos) {}

    private final LongSupplier nanoTime;
    private final long timeoutNanos;
    private final long graceNanos;

    /** Incomplete while a request is in progress. */
    private CompletableFuture<State> state;

    /**
     * Starts the timer.
     *
     * @param timeoutNanos the timeout, or 0 if only the watermark generator knows it
     * @param nanoTime a monotonic clock, called on any thread
     */
    IdleTimer(long timeoutNanos, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.timeoutNanos = timeoutNanos;
        this.graceNanos = Math.max(PAUSE_NANOS, Math.min(MAX_GRACE_NANOS, timeoutNanos));
        this.state = CompletableFuture.completedFuture(dueIn(0, timeoutNanos));
    }

    private State dueIn(int confirmations, long nanos) {
        return new State(confirmations, nanoTime.getAsLong() + nanos);
    }

    boolean hasExpired() {
        State current = state.getNow(null);
        return current != null && current.confirmations == CONFIRMATIONS;
    }

    boolean isConfirmationDue() {
        State current = state.getNow(null);
        return current != null && current.confirmations < CONFIRMATIONS && nanoTime.getAsLong() - current.dueNanos >= 0;
    }

    /**
     * Requests a confirmation, which must be {@linkplain #isConfirmationDue due}.
     *
     * @param unreadBytes asks the server for the number of bytes after the reader's position
     * @param connectionAge subscribed to after the response, so that it reveals an outage during the request
     */
    void confirm(Single<Long> unreadBytes, Single<Duration> connectionAge) {
        int confirmations = state.getNow(null).confirmations;
        state = unreadBytes
                .flatMap(bytes -> connectionAge.map(age -> next(confirmations, bytes, age.toNanos())))
                .onErrorReturn(failure -> dueIn(0, graceNanos))
                .toCompletionStage()
                .toCompletableFuture();
    }

    private State next(int confirmations, long unreadBytes, long ageNanos) {
        if (ageNanos < graceNanos) {
            return dueIn(0, graceNanos - ageNanos);
        }
        return unreadBytes > 0 ? dueIn(0, PAUSE_NANOS) : dueIn(confirmations + 1, Math.min(PAUSE_NANOS, timeoutNanos));
    }
}
