/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.log;

/**
 * Append statistics for one log since it was opened. Updated only on the owner's event loop, without synchronization,
 * so other threads may read slightly stale values.
 */
public final class LogAppendStats {
    /** Upper bounds of the latency buckets, in microseconds. One additional bucket is unbounded. */
    private static final long[] BOUNDS = {
        100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000
    };

    private static final long NANOS_PER_MICRO = 1_000;

    private final String partition;
    private final long[] buckets = new long[BOUNDS.length + 1];
    private long frames;
    private long bytes;
    private long nanos;
    private int pendingFrames;
    private long pendingBytes;

    /** Creates empty statistics, which must be updated only on the log owner's event loop. */
    public LogAppendStats(String partition) {
        this.partition = partition;
    }

    /** Records a frame that was acknowledged with a latency of {@code frameNanos} nanoseconds. */
    public void recordAppend(int frameBytes, long frameNanos) {
        frames++;
        bytes += frameBytes;
        nanos += frameNanos;
        buckets[bucket(frameNanos / NANOS_PER_MICRO)]++;
    }

    private static int bucket(long micros) {
        int bucket = 0;
        while (bucket < BOUNDS.length && micros > BOUNDS[bucket]) {
            bucket++;
        }
        return bucket;
    }

    /** Sets the current number of unacknowledged frames and bytes. */
    public void setPending(int frameCount, long byteCount) {
        pendingFrames = frameCount;
        pendingBytes = byteCount;
    }

    public String partition() {
        return partition;
    }

    /** Returns the upper bounds of {@link #buckets}, in seconds. The last bound is infinite. */
    public static double[] boundsInSeconds() {
        double[] seconds = new double[BOUNDS.length + 1];
        for (int i = 0; i < BOUNDS.length; i++) {
            seconds[i] = BOUNDS[i] / 1e6;
        }
        seconds[BOUNDS.length] = Double.POSITIVE_INFINITY;
        return seconds;
    }

    /** Returns the frame count per latency bucket, measured from append to acknowledgement. */
    public long[] buckets() {
        return buckets.clone();
    }

    /** Returns the sum of all append latencies, in nanoseconds. */
    public long nanos() {
        return nanos;
    }

    /** Returns the number of acknowledged frames. */
    public long frames() {
        return frames;
    }

    /** Returns the total size of the acknowledged frames, in bytes. */
    public long bytes() {
        return bytes;
    }

    /** Returns the number of unacknowledged frames. */
    public int pendingFrames() {
        return pendingFrames;
    }

    public long pendingBytes() {
        return pendingBytes;
    }
}
