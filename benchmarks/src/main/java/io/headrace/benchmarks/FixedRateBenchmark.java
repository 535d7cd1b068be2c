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

    private static void run(BenchmarkDriver driver, ResultRecorder results, int perSecond) throws Exception {
        driver.open("events-at-" + perSecond, 1);
        Sample sample = sample(driver, perSecond, WARM_UP_SECONDS, MEASURED_SECONDS, () -> {});
        add(results, perSecond, "ACKNOWLEDGED", sample.acknowledged());
        add(results, perSecond, "READ", sample.read());
        results.add(Metric.valueOf("FIXED_RATE_" + perSecond + "_CPU"), sample.clientMicros());
    }

    /** The write and end-to-end latencies after the warm-up, and the client's CPU time per event in microseconds. */
    record Sample(Latencies acknowledged, Latencies read, double clientMicros) {}

    /**
     * Writes and tails the open stream, which must be empty.
     *
     * @param warmedUp called when the warm-up ends; must not block
     */
    static Sample sample(BenchmarkDriver driver, int perSecond, int warmUpSeconds, int seconds, Runnable warmedUp)
            throws Exception {
        int warmUp = perSecond * warmUpSeconds;
        int total = warmUp + perSecond * seconds;
        Latencies acknowledged = new Latencies(warmUp, total);
        Latencies read = new Latencies(warmUp, total);
        driver.read(event -> read.set(
                read.count(), System.nanoTime() - ByteBuffer.wrap(event).getLong()));
        BenchmarkDriver.Writer writer = driver.writer();
        long start = System.nanoTime();
        long cpuNanos = 0;
        for (int i = 0; i < total; i++) {
            if (i == warmUp) {
                cpuNanos = ClientCpuMeter.nanos();
                warmedUp.run();
            }
            long due = start + TimeUnit.SECONDS.toNanos(i) / perSecond;
            for (long early = due - System.nanoTime(); early > 0; early = due - System.nanoTime()) {
                LockSupport.parkNanos(early);
            }
            byte[] event = ByteBuffer.wrap(Payload.randomBytes(EVENT_BYTES))
                    .putLong(due)
                    .array();
            int number = i;
            writer.write("key", event, () -> acknowledged.set(number, System.nanoTime() - due));
        }
        acknowledged.await(total);
        read.await(total);
        cpuNanos = ClientCpuMeter.nanos() - cpuNanos;
        driver.stopReading();
        return new Sample(acknowledged, read, cpuNanos / 1e3 / (total - warmUp));
    }

    private static void add(ResultRecorder results, int perSecond, String stage, Latencies latencies)
            throws IOException {
        results.add(Metric.valueOf("FIXED_RATE_" + perSecond + "_" + stage + "_P50"), latencies.percentile(50));
        results.add(Metric.valueOf("FIXED_RATE_" + perSecond + "_" + stage + "_P99"), latencies.percentile(99));
    }

    /** Per-event latencies in nanoseconds. */
    static final class Latencies {
        private final int warmUp;
        private final long[] nanos;
        private final AtomicInteger count = new AtomicInteger();

        Latencies(int warmUp, int events) {
            this.warmUp = warmUp;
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

        /** Returns a percentile of the events after the warm-up, in milliseconds. */
        double percentile(int percentile) {
            return percentile(percentile, 0, 1);
        }

        /** Like {@link #percentile(int)}, for one of {@code windows} consecutive periods of equal length. */
        double percentile(int percentile, int window, int windows) {
            int events = (nanos.length - warmUp) / windows;
            long[] sorted = Arrays.copyOfRange(nanos, warmUp + window * events, warmUp + (window + 1) * events);
            Arrays.sort(sorted);
            return sorted[(int) ((events - 1) * (long) percentile / 100)] / 1e6;
        }
    }
}
