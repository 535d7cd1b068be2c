/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import io.headrace.server.metrics.Metric;
import io.headrace.server.metrics.MetricSamples;
import io.headrace.tiering.Callback;
import io.headrace.tiering.StorageException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;

/** Counts storage calls by outcome and records their latency up to the callback. Thread-safe. */
public final class StorageCallMetrics {
    /** The measured storage operations. */
    enum Operation {
        IDENTITY,
        PUT,
        CREATE,
        WRITE,
        READ,
        LENGTH,
        SEAL,
        DELETE,
        LIST,
        MERGE
    }

    /** Upper bounds of the histogram buckets, in milliseconds. A final bucket is unbounded. */
    private static final int[] BOUNDS = {1, 2, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000};

    /** Statistics for one operation. */
    private static final class OperationStats {
        final LongAdder succeeded = new LongAdder();
        final Map<StorageException.Kind, LongAdder> failed = new ConcurrentHashMap<>();
        final AtomicLongArray buckets = new AtomicLongArray(BOUNDS.length + 1);
        final LongAdder nanos = new LongAdder();

        void recordLatency(long elapsedNanos) {
            long millis = TimeUnit.NANOSECONDS.toMillis(elapsedNanos);
            int bucket = 0;
            while (bucket < BOUNDS.length && millis >= BOUNDS[bucket]) {
                bucket++;
            }
            buckets.incrementAndGet(bucket);
            nanos.add(elapsedNanos);
        }

        long[] counts() {
            long[] counts = new long[BOUNDS.length + 1];
            Arrays.setAll(counts, buckets::get);
            return counts;
        }
    }

    private final Map<Operation, OperationStats> operations = new ConcurrentHashMap<>();

    /** Starts timing a call and returns a callback that records it on completion. */
    <T> Callback<T> measure(Operation operation, Callback<T> callback) {
        long startNanos = System.nanoTime();
        return Callback.of(
                value -> {
                    OperationStats stats = statsFor(operation);
                    stats.succeeded.increment();
                    stats.recordLatency(System.nanoTime() - startNanos);
                    callback.done(value);
                },
                failure -> {
                    OperationStats stats = statsFor(operation);
                    stats.failed
                            .computeIfAbsent(failure.kind(), kind -> new LongAdder())
                            .increment();
                    stats.recordLatency(System.nanoTime() - startNanos);
                    callback.failed(failure);
                });
    }

    private OperationStats statsFor(Operation operation) {
        return operations.computeIfAbsent(operation, key -> new OperationStats());
    }

    /** Adds the metrics of every operation that has been called at least once. */
    public void addTo(MetricSamples samples) {
        operations.forEach((operation, stats) -> {
            String name = name(operation);
            samples.add(Metric.STORAGE_CALLS, stats.succeeded.sum(), name, "ok");
            stats.failed.forEach((kind, count) -> samples.add(Metric.STORAGE_CALLS, count.sum(), name, name(kind)));
            samples.add(Metric.STORAGE_CALL_SECONDS, bounds(), stats.counts(), stats.nanos.sum() / 1e9, name);
        });
    }

    private static String name(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    private static double[] bounds() {
        double[] seconds = new double[BOUNDS.length + 1];
        for (int i = 0; i < BOUNDS.length; i++) {
            seconds[i] = BOUNDS[i] / 1e3;
        }
        seconds[BOUNDS.length] = Double.POSITIVE_INFINITY;
        return seconds;
    }
}
