/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

/**
 * Measures the load of one segment. Recording a write costs one addition; the averages are updated lazily, on the first
 * access after a tick has elapsed.
 *
 * <p>Each average is {@code sum / weight}: the weighted sum of the per-tick rates divided by the sum of the weights,
 * where each tick weighs {@code e^(tick/window)} times as much as the previous one. A constant rate is therefore
 * reported exactly from the first tick, and the time before the first tick is not treated as idle.
 */
final class LoadMeter {
    private static final int KBYTES = 1;
    private static final double BYTES_PER_KBYTE = 1024;

    private static final int WINDOWS = 4;

    /** Segment ID and name. The segment object itself may be evicted. */
    final long segment;

    final String name;
    private final int scaleType;
    private final LoadOptions options;
    private final long startMillis;

    /** End of the last tick included in {@link #sums}; always a whole number of ticks after the start. */
    private long lastTickMillis;

    /** Bytes or events recorded since the last tick. */
    private double pending;

    private long lastWriteMillis;
    private long nextReportMillis;

    /** Index in the meter list, maintained by {@link SegmentLoadTracker}. */
    int index;

    private final double[] sums = new double[WINDOWS];

    /**
     * @param startMillis the measurement start; the caller must record any writes between this time and
     *     {@code nowMillis}
     */
    LoadMeter(Segment segment, LoadOptions options, long startMillis, long nowMillis) {
        this.segment = segment.id;
        this.name = segment.name;
        this.scaleType = segment.scaleType;
        this.options = options;
        this.startMillis = startMillis;
        this.lastTickMillis = startMillis;
        this.lastWriteMillis = nowMillis;
        this.nextReportMillis = startMillis + options.reportMillis();
    }

    /** Returns whether this meter uses the unit of the segment's scaling policy. */
    boolean matchesPolicy(Segment changed) {
        return scaleType == changed.scaleType;
    }

    /** Records a write at the current time. */
    void add(long bytes, long events, long nowMillis) {
        if (nowMillis - lastTickMillis >= options.tickMillis()) {
            tick(nowMillis);
        }
        pending += scaleType == KBYTES ? bytes : events;
        lastWriteMillis = nowMillis;
    }

    /** Records merged data as if it had been written at a constant rate since {@code fromMillis}. */
    void addSpread(long bytes, long events, long fromMillis, long nowMillis) {
        add(0, 0, nowMillis);
        double amount = scaleType == KBYTES ? bytes : events;
        long span = nowMillis - fromMillis;
        if (fromMillis >= lastTickMillis || span <= 0) {
            pending += amount;
            return;
        }
        pending += amount * (nowMillis - lastTickMillis) / span;
        double rate = amount * 1000 / span;
        long spread = lastTickMillis - Math.max(fromMillis, startMillis);
        for (int i = 0; i < WINDOWS; i++) {
            sums[i] += rate * weight(spread, i);
        }
    }

    /** Folds the elapsed ticks into the averages, attributing all pending writes to the first of them. */
    private void tick(long nowMillis) {
        long tick = options.tickMillis();
        long ticks = (nowMillis - lastTickMillis) / tick;
        if (ticks <= 0) {
            return;
        }
        double rate = pending * 1000 / tick;
        for (int i = 0; i < WINDOWS; i++) {
            double weight = weight(tick, i);
            double sum = sums[i] * (1 - weight) + rate * weight;
            sums[i] = ticks == 1 ? sum : sum * (1 - weight((ticks - 1) * tick, i));
        }
        pending = 0;
        lastTickMillis += ticks * tick;
    }

    /** Returns the fraction of the total weight that the last {@code millis} contribute. */
    private double weight(long millis, int window) {
        return -Math.expm1(-(double) millis / windowMillis(window));
    }

    private long windowMillis(int window) {
        return switch (window) {
            case 0 -> options.shortMillis();
            case 1 -> options.mediumMillis();
            case 2 -> options.longMillis();
            default -> options.longestMillis();
        };
    }

    long lastWriteMillis() {
        return lastWriteMillis;
    }

    /** Returns whether the idle timeout has elapsed since the last write. */
    boolean isIdle(long nowMillis) {
        return nowMillis - lastWriteMillis >= options.idleMillis();
    }

    /** Returns whether a report is due and, if so, schedules the next one. */
    boolean pollReportDue(long nowMillis) {
        if (nowMillis < nextReportMillis) {
            return false;
        }
        nextReportMillis = nowMillis + options.reportMillis();
        return true;
    }

    SegmentLoad load(long nowMillis, boolean silent) {
        tick(nowMillis);
        return new SegmentLoad(
                scaleType, rate(0), rate(1), rate(2), rate(3), nowMillis - startMillis, nowMillis, silent);
    }

    private double rate(int window) {
        long measured = lastTickMillis - startMillis;
        if (measured == 0) {
            return 0;
        }
        double mean = sums[window] / weight(measured, window);
        return scaleType == KBYTES ? mean / BYTES_PER_KBYTE : mean;
    }
}
