/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import io.pravega.client.tables.KeyValueTable;
import io.pravega.client.tables.Put;
import io.pravega.client.tables.TableKey;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Measures sequential and pipelined unconditional puts and gets on a single-partition table with 8-byte keys and
 * 100-byte values. Each put uses a different key, and gets read existing keys spread across the table.
 */
final class TableBenchmark {
    private static final int KEY_BYTES = 8;
    private static final int VALUE_BYTES = 100;
    private static final int CONCURRENCY = 100;
    private static final int WARM_UP_SECONDS = 15;
    private static final int SEQUENTIAL_CALLS = 2_000;
    private static final int PIPELINED_WARM_UP_SECONDS = 4;
    private static final int PIPELINED_SECONDS = 10;

    private TableBenchmark() {}

    static void measure(BenchmarkClient client, ResultRecorder results) throws Exception {
        try (KeyValueTable table = client.createTable("table", KEY_BYTES)) {
            Histogram puts = measureSequential(i -> put(table, i));
            results.addMillis(Metric.PUT_P50, puts, 50);
            results.addMillis(Metric.PUT_P99, puts, 99);
            Histogram gets = measureSequential(i -> table.get(key(i % SEQUENTIAL_CALLS)));
            results.addMillis(Metric.GET_P50, gets, 50);
            results.addMillis(Metric.GET_P99, gets, 99);
            PipelinedWorkload put = new PipelinedWorkload(i -> put(table, i));
            results.add(Metric.PUTS, put.run());
            int keys = put.issued;
            results.add(Metric.GETS, new PipelinedWorkload(i -> table.get(key((int) (i * 7_919L % keys)))).run());
        }
    }

    private static CompletableFuture<?> put(KeyValueTable table, int i) {
        return table.update(new Put(
                key(i), ByteBuffer.wrap(Payload.randomBytes(VALUE_BYTES)).putInt(0, i)));
    }

    private static TableKey key(int i) {
        return new TableKey(ByteBuffer.allocate(KEY_BYTES).putLong(0, i));
    }

    /** Returns the latencies of sequential calls in nanoseconds. */
    private static Histogram measureSequential(IntFunction<CompletableFuture<?>> call) throws Exception {
        Histogram nanos = new Histogram(3);
        long from = System.nanoTime() + TimeUnit.SECONDS.toNanos(WARM_UP_SECONDS);
        for (int i = 0; nanos.getTotalCount() < SEQUENTIAL_CALLS; i++) {
            long sentAt = System.nanoTime();
            call.apply(i).get(BenchmarkClient.TIMEOUT_SECONDS, TimeUnit.SECONDS);
            if (sentAt >= from) {
                nanos.recordValue(System.nanoTime() - sentAt);
            }
        }
        return nanos;
    }

    /** Keeps {@link #CONCURRENCY} calls in flight. */
    private static final class PipelinedWorkload {
        private final IntFunction<CompletableFuture<?>> call;
        private final Semaphore permits = new Semaphore(CONCURRENCY);
        private final AtomicReference<@Nullable Throwable> failed = new AtomicReference<>();
        private int issued;

        PipelinedWorkload(IntFunction<CompletableFuture<?>> call) {
            this.call = call;
        }

        /** Runs the workload and returns the completed calls per second. */
        double run() throws Exception {
            runFor(PIPELINED_WARM_UP_SECONDS);
            int before = issued;
            long start = System.nanoTime();
            runFor(PIPELINED_SECONDS);
            return (issued - before) * 1e9 / (System.nanoTime() - start);
        }

        private void runFor(int seconds) throws Exception {
            long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
            while (failed.get() == null && System.nanoTime() < deadline) {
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
                throw new IllegalStateException("timed out waiting for table responses");
            }
            permits.release(CONCURRENCY);
            Throwable failure = failed.get();
            if (failure != null) {
                throw new IllegalStateException("table operation failed", failure);
            }
        }
    }
}
