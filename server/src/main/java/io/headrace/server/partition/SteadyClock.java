/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.partition;

import io.headrace.engine.partition.Clock;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A partition clock that always advances, because timeouts and retries depend on it. If the wall clock is set back,
 * this clock runs at half speed until the wall clock catches up. Not thread-safe.
 */
final class SteadyClock implements Clock {
    private final LongSupplier wallClock;
    private final LongSupplier nanoTime;
    private long lastReadNanos;
    private long nowNanos;

    SteadyClock(InstantSource wallClock) {
        this(wallClock::millis, System::nanoTime);
    }

    /**
     * @param wallClock milliseconds since the Unix epoch
     * @param nanoTime monotonic nanoseconds since an arbitrary origin
     */
    SteadyClock(LongSupplier wallClock, LongSupplier nanoTime) {
        this.wallClock = wallClock;
        this.nanoTime = nanoTime;
        this.lastReadNanos = nanoTime.getAsLong();
    }

    @Override
    public long millis() {
        long readNanos = nanoTime.getAsLong();
        long steady = nowNanos + (readNanos - lastReadNanos) / 2;
        lastReadNanos = readNanos;
        nowNanos = Math.max(TimeUnit.MILLISECONDS.toNanos(wallClock.getAsLong()), steady);
        return TimeUnit.NANOSECONDS.toMillis(nowNanos);
    }
}
