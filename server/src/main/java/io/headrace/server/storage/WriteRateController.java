/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import io.headrace.engine.segments.tier.FlushProgress;

/**
 * Chooses the append rate at which a node flushes data before it leaves the cache. As waiting data fills the cache, the
 * limit falls from well above the storage's recent throughput to slightly below it.
 *
 * <p>There is no limit while the storage is much slower than the writers, as in an outage or a burst. The log then absorbs
 * the difference, up to the {@link BacklogLimiter}.
 *
 * <p>Not thread-safe.
 */
public final class WriteRateController {
    /** The fractions of the cache between which the limit falls. */
    private static final double LOW_FILL = 0.25;

    private static final double HIGH_FILL = 0.55;

    /** The limits at these fractions, as multiples of the storage's throughput. */
    private static final double MAX_FACTOR = 1.6;

    private static final double MIN_FACTOR = 0.8;

    /** Writers are not tied to a storage that is slower than they are by more than this factor. */
    private static final double MAX_SLOWDOWN = 3;

    /** Below this many bytes per second, reading back costs little. */
    private static final double MIN_FLUSH_RATE = 8 << 20;

    private static final double SMOOTHING_SECONDS = 1;
    private static final double NANOS_PER_SECOND = 1e9;

    private final long cacheBytes;
    private FlushProgress previous = FlushProgress.NONE;
    private long previousNanos;
    private double flushRate;

    /** The append rate while there was no limit. */
    private double demand;

    private long limit;

    /** Creates a controller for a node that has {@code cacheBytes} for the newest frames of all partitions. */
    public WriteRateController(long cacheBytes, long nowNanos) {
        this.cacheBytes = cacheBytes;
        this.previousNanos = nowNanos;
    }

    /** Takes a sample of all partitions, and returns the limit in bytes per second, or 0 if there is none. */
    public long update(FlushProgress progress, long nowNanos) {
        double seconds = Math.max(1, nowNanos - previousNanos) / NANOS_PER_SECOND;
        flushRate = smooth(flushRate, progress.flushedBytes() - previous.flushedBytes(), seconds);
        if (limit == 0) {
            demand = smooth(demand, progress.appendedBytes() - previous.appendedBytes(), seconds);
        }
        previous = progress;
        previousNanos = nowNanos;

        double pressure = ((double) progress.waitingBytes() / cacheBytes - LOW_FILL) / (HIGH_FILL - LOW_FILL);
        boolean canKeepPace = flushRate >= Math.max(MIN_FLUSH_RATE, demand / MAX_SLOWDOWN);
        double factor = MAX_FACTOR - Math.min(1, pressure) * (MAX_FACTOR - MIN_FACTOR);
        limit = pressure > 0 && canKeepPace ? (long) (factor * flushRate) : 0;
        return limit;
    }

    private static double smooth(double rate, long bytes, double seconds) {
        // The totals fall when a partition leaves the node.
        return bytes < 0 ? rate : rate + (bytes / seconds - rate) * -Math.expm1(-seconds / SMOOTHING_SECONDS);
    }
}
