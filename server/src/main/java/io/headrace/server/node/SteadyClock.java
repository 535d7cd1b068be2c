/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.engine.partition.Clock;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A partition clock that always advances, because timeouts and retries depend on it. If the wall clock is set back,
 * this clock runs at half speed until the wall clock catches up. Not thread-safe.
 */
final class SteadyClock implements Clock {
    private final LongSupplier timeOfDay;
    private final LongSupplier nanoTime;
    private long askedNanos;
    private long nowNanos;

    SteadyClock() {
        this(System::currentTimeMillis, System::nanoTime);
    }

    /**
     * @param timeOfDay milliseconds since the Unix epoch
     * @param nanoTime monotonic nanoseconds since an arbitrary origin
     */
    SteadyClock(LongSupplier timeOfDay, LongSupplier nanoTime) {
        this.timeOfDay = timeOfDay;
        this.nanoTime = nanoTime;
        this.askedNanos = nanoTime.getAsLong();
    }

    @Override
    public long millis() {
        long asked = nanoTime.getAsLong();
        long steady = nowNanos + (asked - askedNanos) / 2;
        askedNanos = asked;
        nowNanos = Math.max(TimeUnit.MILLISECONDS.toNanos(timeOfDay.getAsLong()), steady);
        return TimeUnit.NANOSECONDS.toMillis(nowNanos);
    }
}
