/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.reactivex.rxjava3.core.Single;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Measures a segment's idle timeout while the server is available. Flink's own timer also runs during an outage, so a segment would
 * become idle before its writers have resent their events.
 *
 * <p>The timeout is divided into steps, with a request between each two. A request that fails or takes longer than a step restarts
 * the timeout. Confined to the task thread.
 */
final class IdleTimer {

    /** Limits the requests per segment to one per second. */
    private static final long MIN_STEP_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int MAX_STEPS = 10;

    private record Step(int number, long startNanos) {}

    private final LongSupplier nanoTime;
    private final int steps;
    private final long stepNanos;

    /** Incomplete while a request is in progress. */
    private CompletableFuture<Step> step;

    /**
     * Starts the timer.
     *
     * @param timeoutNanos the timeout; without one (0), the timer expires at once
     * @param nanoTime a monotonic clock, called on any thread
     */
    IdleTimer(long timeoutNanos, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.steps = (int) Math.max(1, Math.min(MAX_STEPS, timeoutNanos / MIN_STEP_NANOS));
        this.stepNanos = timeoutNanos / steps;
        this.step = CompletableFuture.completedFuture(firstStep());
    }

    private Step firstStep() {
        return new Step(1, nanoTime.getAsLong());
    }

    /** Sends a request to the segment's server if one is due, and returns whether the timeout has expired. */
    boolean poll(Supplier<Single<?>> request) {
        Step current = step.getNow(null);
        long now = nanoTime.getAsLong();
        if (current == null || now - current.startNanos < stepNanos) {
            return false;
        }
        if (current.number == steps) {
            return true;
        }
        step = request.get()
                .map(response -> {
                    long responded = nanoTime.getAsLong();
                    return responded - now > stepNanos ? firstStep() : new Step(current.number + 1, responded);
                })
                .onErrorReturn(failure -> firstStep())
                .toCompletionStage()
                .toCompletableFuture();
        return false;
    }
}
