/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Writes 100 B events at a fixed rate, regardless of outstanding acknowledgements, and tails them in the same process.
 * Latency is measured from each event's scheduled send time to avoid coordinated omission.
 */
final class FixedRateBenchmark {
    private static final int EVENT_BYTES = 100;
    private static final int WARM_UP_SECONDS = 5;
    private static final int MEASURED_SECONDS = 10;
    private static final long TIMEOUT_SECONDS = 60;

    private FixedRateBenchmark() {}

    static void measure(BenchmarkDriver driver, ResultRecorder results) throws Exception {
        run(driver, results, 1_000);
        run(driver, results, 10_000);
        run(driver, results, 50_000);
    }

    static void run(BenchmarkDriver driver, ResultRecorder results, int perSecond) throws Exception {
        driver.open("events-at-" + perSecond, 1);
        int warmUp = perSecond * WARM_UP_SECONDS;
        int total = warmUp + perSecond * MEASURED_SECONDS;
        Latencies acknowledged = new Latencies(total);
        Latencies read = new Latencies(total);
        driver.read(event -> read.set(
                read.count(), System.nanoTime() - ByteBuffer.wrap(event).getLong()));
        BenchmarkDriver.Writer writer = driver.writer();
        long start = System.nanoTime();
        long cpuNanos = 0;
        for (int i = 0; i < total; i++) {
            if (i == warmUp) {
                cpuNanos = ClientCpuMeter.nanos();
            }
            long due = start + TimeUnit.SECONDS.toNanos(i) / perSecond;
            for (long early = due - System.nanoTime(); early > 0; early = due - System.nanoTime()) {
                LockSupport.parkNanos(early);
            }
            byte[] event = ByteBuffer.allocate(EVENT_BYTES).putLong(due).array();
            int number = i;
            writer.write("key", event, () -> acknowledged.set(number, System.nanoTime() - due));
        }
        acknowledged.await(total);
        read.await(total);
        cpuNanos = ClientCpuMeter.nanos() - cpuNanos;
        add(results, perSecond, "ACKNOWLEDGED", acknowledged.sorted(warmUp));
        add(results, perSecond, "READ", read.sorted(warmUp));
        results.add(Metric.valueOf("FIXED_RATE_" + perSecond + "_CPU"), cpuNanos / 1e3 / (total - warmUp));
    }

    private static void add(ResultRecorder results, int perSecond, String stage, long[] sorted) throws IOException {
        results.add(Metric.valueOf("FIXED_RATE_" + perSecond + "_" + stage + "_P50"), percentile(sorted, 50));
        results.add(Metric.valueOf("FIXED_RATE_" + perSecond + "_" + stage + "_P99"), percentile(sorted, 99));
    }

    /** Returns the percentile in milliseconds. */
    private static double percentile(long[] sorted, int percentile) {
        return sorted[(int) ((sorted.length - 1) * (long) percentile / 100)] / 1e6;
    }

    /** Per-event latencies in nanoseconds. */
    private static final class Latencies {
        private final long[] nanos;
        private final AtomicInteger count = new AtomicInteger();

        Latencies(int events) {
            nanos = new long[events];
        }

        /** Records a latency. Called once per event, from any thread. */
        void set(int event, long value) {
            nanos[event] = value;
            count.incrementAndGet();
        }

        int count() {
            return count.get();
        }

        void await(int number) throws InterruptedException {
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
            while (count.get() < number) {
                if (System.nanoTime() - end > 0) {
                    throw new IllegalStateException("timed out after " + count.get() + " of " + number + " events");
                }
                TimeUnit.MILLISECONDS.sleep(1);
            }
        }

        /** Returns the sorted latencies, skipping events before {@code first}. */
        long[] sorted(int first) {
            long[] sorted = Arrays.copyOfRange(nanos, first, nanos.length);
            Arrays.sort(sorted);
            return sorted;
        }
    }
}
