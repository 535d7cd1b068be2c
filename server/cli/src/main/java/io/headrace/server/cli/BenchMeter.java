/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.server.cli.text.ProgressBar;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Records the per-second throughput and the latency of a benchmark. Any thread may record events, but only one thread
 * may read the results.
 */
final class BenchMeter {
    private static final int SIGNIFICANT_DIGITS = 3;
    private static final double NANOS_PER_SECOND = 1e9;

    private final Histogram micros = new ConcurrentHistogram(SIGNIFICANT_DIGITS);
    private final AtomicLong events = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private final List<Double> rates = new ArrayList<>();
    private final ProgressBar progress;
    private final long startNanos;
    private long lastTick;
    private long lastEvents;
    private long lastBytes;
    private long endNanos;

    BenchMeter(ProgressBar progress) {
        this.progress = progress;
        this.startNanos = System.nanoTime();
        this.lastTick = startNanos;
    }

    /** Records a completed event. */
    void count(int size) {
        events.incrementAndGet();
        bytes.addAndGet(size);
    }

    /** Records a completed event and its latency since {@code sinceNanos}. */
    void count(int size, long sinceNanos) {
        micros.recordValue(Math.max(0, TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - sinceNanos)));
        count(size);
    }

    /** Updates the progress display once per second. Must be called several times per second. */
    void tick() {
        long now = System.nanoTime();
        if (now - lastTick >= NANOS_PER_SECOND) {
            sample(now);
        }
    }

    private void sample(long now) {
        double seconds = (now - lastTick) / NANOS_PER_SECOND;
        double rate = (events.get() - lastEvents) / seconds;
        double byteRate = (bytes.get() - lastBytes) / seconds;
        rates.add(rate);
        lastTick = now;
        lastEvents = events.get();
        lastBytes = bytes.get();
        progress.show((now - startNanos) / NANOS_PER_SECOND, rate, byteRate, latencyMillis(99));
    }

    /** Stops the measurement. */
    void stop() {
        endNanos = System.nanoTime();
        if (rates.isEmpty() && events.get() > 0) {
            sample(endNanos);
        }
        progress.clear();
    }

    double seconds() {
        return (endNanos - startNanos) / NANOS_PER_SECOND;
    }

    long events() {
        return events.get();
    }

    long bytes() {
        return bytes.get();
    }

    /** Returns the event rate for each full second. */
    List<Double> rates() {
        return rates;
    }

    boolean hasLatencies() {
        return micros.getTotalCount() > 0;
    }

    /** Returns a latency percentile in milliseconds. Pass 100 for the maximum. */
    double latencyMillis(double percentile) {
        return micros.getValueAtPercentile(percentile) / 1000.0;
    }
}
