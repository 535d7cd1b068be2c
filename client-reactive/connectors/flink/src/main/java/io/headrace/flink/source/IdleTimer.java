/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.reactivex.rxjava3.core.Single;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Decides when a segment without new records is idle. Flink's own timer also runs during an outage, so a segment would become idle
 * before its backlog has been read, or before its writers have resent their events.
 *
 * <p>The timeout is divided into steps, each of which ends with a request for the segment's unread bytes. A request that fails or is
 * slow restarts the timeout, and the time of the others does not count, so an undetected outage takes at most one step from it. The last
 * request waits for Flink's timer, and is repeated until no bytes are unread. Confined to the task thread.
 */
final class IdleTimer {

    /** The least duration of a slow request, of the pause before a repeated one, and of a step if there are more than two. */
    private static final long MIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int MIN_STEPS = 2;
    private static final int MAX_STEPS = 10;

    /** Numbered from 1. A number above {@link #steps} means that the timer has expired. */
    private record Step(int number, long endNanos) {}

    private final LongSupplier nanoTime;
    private final int steps;
    private final long stepNanos;
    private final long intervalNanos;

    /** Incomplete while a request is in progress. */
    private CompletableFuture<Step> step;

    /**
     * Starts the timer.
     *
     * @param timeoutNanos the timeout; without one (0), there is only the last request
     * @param nanoTime a monotonic clock, called on any thread
     */
    IdleTimer(long timeoutNanos, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.steps = timeoutNanos == 0
                ? 1
                : (int) Math.max(MIN_STEPS, Math.min(MAX_STEPS, timeoutNanos / MIN_INTERVAL_NANOS));
        this.stepNanos = timeoutNanos / steps;
        this.intervalNanos = Math.max(stepNanos, MIN_INTERVAL_NANOS);
        this.step = CompletableFuture.completedFuture(startStep(1, stepNanos));
    }

    private Step startStep(int number, long nanos) {
        return new Step(number, nanoTime.getAsLong() + nanos);
    }

    boolean hasExpired() {
        Step current = step.getNow(null);
        return current != null && current.number > steps;
    }

    /**
     * Sends a request if one is due.
     *
     * @param isMarkedIdle whether the watermark generator has marked the segment idle
     * @param unreadBytes asks the server for the number of bytes after the reader's position
     */
    void poll(boolean isMarkedIdle, Supplier<Single<Long>> unreadBytes) {
        Step current = step.getNow(null);
        long now = nanoTime.getAsLong();
        if (current == null || now - current.endNanos < 0) {
            return;
        }
        if (current.number >= steps && !isMarkedIdle) {
            step = CompletableFuture.completedFuture(new Step(steps, now));
        } else if (current.number <= steps) {
            step = unreadBytes
                    .get()
                    .map(bytes -> nextStep(current, now, bytes))
                    .onErrorReturn(failure -> startStep(1, intervalNanos))
                    .toCompletionStage()
                    .toCompletableFuture();
        }
    }

    private Step nextStep(Step ended, long requestNanos, long unreadBytes) {
        if (nanoTime.getAsLong() - requestNanos > intervalNanos) {
            return startStep(1, intervalNanos);
        }
        if (ended.number < steps) {
            return startStep(ended.number + 1, stepNanos);
        }
        return unreadBytes == 0 ? startStep(steps + 1, 0) : startStep(steps, MIN_INTERVAL_NANOS);
    }
}
