/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** Measures the cost of looking up a stream's current segments in a scope with many streams. */
final class MetadataBenchmark {
    private static final int STREAMS = 10_000;
    private static final int CONCURRENCY = 16;

    /** Time limit for stream creation. Lookups use the streams created by then. */
    private static final long CREATION_SECONDS = 60;

    private static final int WARM_UP = 2_000;
    private static final int LOOKUPS = 5_000;
    private static final int PARALLEL_LOOKUPS = 20_000;

    private MetadataBenchmark() {}

    static void measure(BenchmarkClient client, ResultRecorder results) throws Exception {
        long start = System.nanoTime();
        int streams = run(
                STREAMS,
                start + TimeUnit.SECONDS.toNanos(CREATION_SECONDS),
                i -> client.controller.createStream(client.scope, name(i), BenchmarkClient.fixed(1)));
        results.add(Metric.STREAMS, streams);
        results.add(Metric.STREAMS_CREATED, streams / secondsSince(start));

        Histogram nanos = new Histogram(3);
        for (int i = 0; i < WARM_UP + LOOKUPS; i++) {
            long sentAt = System.nanoTime();
            lookup(client, i, streams).get(BenchmarkClient.TIMEOUT_SECONDS, TimeUnit.SECONDS);
            if (i >= WARM_UP) {
                nanos.recordValue(System.nanoTime() - sentAt);
            }
        }
        results.addMillis(Metric.LOOKUP_P50, nanos, 50);
        results.addMillis(Metric.LOOKUP_P99, nanos, 99);

        start = System.nanoTime();
        int lookups = run(
                PARALLEL_LOOKUPS, start + TimeUnit.SECONDS.toNanos(CREATION_SECONDS), i -> lookup(client, i, streams));
        results.add(Metric.LOOKUPS, lookups / secondsSince(start));
    }

    /** Looks up a different stream on each call, spread across the scope. */
    private static CompletableFuture<?> lookup(BenchmarkClient client, int i, int streams) {
        return client.controller.getCurrentSegments(client.scope, name((int) (i * 7_919L % streams)));
    }

    private static String name(int i) {
        return "stream-" + i;
    }

    private static double secondsSince(long start) {
        return (System.nanoTime() - start) / 1e9;
    }

    /**
     * Makes up to {@code calls} calls, {@link #CONCURRENCY} at a time, until the deadline. Waits for them to complete and
     * returns the number made.
     */
    private static int run(int calls, long deadline, IntFunction<CompletableFuture<?>> call) throws Exception {
        Semaphore permits = new Semaphore(CONCURRENCY);
        AtomicReference<@Nullable Throwable> failed = new AtomicReference<>();
        int issued = 0;
        while (issued < calls && failed.get() == null && System.nanoTime() < deadline) {
            if (permits.tryAcquire(BenchmarkClient.TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                var unused = call.apply(issued++).whenComplete((done, failure) -> {
                    if (failure != null) {
                        failed.compareAndSet(null, failure);
                    }
                    permits.release();
                });
            }
        }
        if (!permits.tryAcquire(CONCURRENCY, BenchmarkClient.TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException("timed out waiting for controller responses");
        }
        Throwable failure = failed.get();
        if (failure != null) {
            throw new IllegalStateException("controller call failed", failure);
        }
        return issued;
    }
}
