/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Spaces out the appends of a node's connections to a total rate. All appends count, but only connections that exceed an
 * allowance wait, so small writers keep their latency. Thread-safe.
 */
final class AppendRateLimiter {
    /** The longest delay, and the period of the allowance. */
    private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Amounts to 1 MiB/s. */
    private static final int ALLOWANCE_BYTES = 256 << 10;

    /** Unused time that is carried over, so that late timers do not lower the rate. */
    private static final long CREDIT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** The time at which the appends so far conform to the rate. */
    private final AtomicLong dueNanos;

    private final LongSupplier nanoClock;
    private volatile long bytesPerSecond;

    AppendRateLimiter(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.dueNanos = new AtomicLong(nanoClock.getAsLong());
    }

    /** @param limit bytes per second, or 0 for no limit */
    void setLimit(long limit) {
        bytesPerSecond = limit;
    }

    Share newShare() {
        return new Share();
    }

    /** One connection's use of the rate. Confined to its event loop. */
    final class Share {
        private long periodStart = nanoClock.getAsLong();
        private long periodBytes;

        /** Counts an append, and returns the milliseconds for which the connection's next write must wait. */
        long charge(int bytes) {
            long rate = bytesPerSecond;
            if (rate == 0) {
                return 0;
            }
            long now = nanoClock.getAsLong();
            if (now - periodStart >= PERIOD_NANOS) {
                periodStart = now;
                periodBytes = 0;
            }
            periodBytes += bytes;
            long cost = TimeUnit.SECONDS.toNanos(bytes) / rate;
            long due = dueNanos.updateAndGet(last ->
                    now + Math.min(PERIOD_NANOS, Math.max(-CREDIT_NANOS, last - now) + cost));
            return periodBytes <= ALLOWANCE_BYTES ? 0 : TimeUnit.NANOSECONDS.toMillis(Math.max(0, due - now));
        }
    }
}
