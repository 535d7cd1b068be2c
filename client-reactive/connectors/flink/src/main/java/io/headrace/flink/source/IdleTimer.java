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
 * <p>After the timeout, the timer asks for the segment's length, and waits until the reader has got that far. It does so twice, because
 * a stalled server's first response can overtake the appends that waited with it. After a reconnection, a failed request or a slow one,
 * the writers first get a grace period to resend their events. Confined to the task thread.
 */
final class IdleTimer {
    private static final int REQUESTS = 2;

    /** The latency above which a request is slow, the longest pause between the requests, and the shortest grace period. */
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Exceeds the writers' retry delays. Without a limit, a proxy that ends connections would disable a long timeout. */
    private static final long MAX_GRACE_NANOS = TimeUnit.MINUTES.toNanos(5);

    /**
     * The progress since the last record.
     *
     * @param responses the number of responses since the last grace period
     * @param endOffset the offset that the reader must reach
     * @param dueNanos the earliest time of the next request
     * @param wasSlow whether a slow request has started a grace period; a second one does not, so that a slow link permits idleness
     */
    private record State(int responses, long endOffset, long dueNanos, boolean wasSlow) {}

    private final LongSupplier nanoTime;
    private final long timeoutNanos;
    private final long graceNanos;

    /** Incomplete while a request is in progress. */
    private CompletableFuture<State> state;

    private long readOffset;

    /**
     * Starts the timer.
     *
     * @param timeoutNanos the timeout, or 0 if only the watermark generator knows it
     * @param nanoTime a monotonic clock, called on any thread
     */
    IdleTimer(long timeoutNanos, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.timeoutNanos = timeoutNanos;
        this.graceNanos = Math.max(INTERVAL_NANOS, Math.min(MAX_GRACE_NANOS, timeoutNanos));
        this.state = CompletableFuture.completedFuture(restart(timeoutNanos, false));
    }

    private State restart(long nanos, boolean wasSlow) {
        return new State(0, 0, nanoTime.getAsLong() + nanos, wasSlow);
    }

    /** Records the reader's offset, which advances without records if the deserializer drops events. */
    void advanceTo(long offset) {
        readOffset = offset;
    }

    boolean hasExpired() {
        State current = state.getNow(null);
        return current != null && current.responses == REQUESTS && readOffset >= current.endOffset;
    }

    boolean isRequestDue() {
        State current = state.getNow(null);
        return current != null
                && current.responses < REQUESTS
                && readOffset >= current.endOffset
                && nanoTime.getAsLong() - current.dueNanos >= 0;
    }

    /**
     * Sends a request, which must be {@linkplain #isRequestDue due}.
     *
     * @param endOffset asks the server for the offset at which the segment's data ends
     * @param connectionAge subscribed to after the response, so that it reveals an outage during the request
     */
    void request(Single<Long> endOffset, Single<Duration> connectionAge) {
        State current = state.getNow(null);
        long sentNanos = nanoTime.getAsLong();
        state = endOffset
                .flatMap(end -> connectionAge.map(age -> next(current, sentNanos, end, age.toNanos())))
                .onErrorReturn(failure -> restart(graceNanos, false))
                .toCompletionStage()
                .toCompletableFuture();
    }

    private State next(State current, long sentNanos, long endOffset, long ageNanos) {
        long now = nanoTime.getAsLong();
        if (now - sentNanos > INTERVAL_NANOS && !current.wasSlow) {
            return restart(graceNanos, true);
        }
        if (ageNanos < graceNanos) {
            return restart(graceNanos - ageNanos, false);
        }
        return new State(
                current.responses + 1, endOffset, now + Math.min(INTERVAL_NANOS, timeoutNanos), current.wasSlow);
    }
}
