/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Measures catch-up read throughput: one reader consumes a previously written segment from start to end. */
final class CatchUpBenchmark {
    private static final long BYTES = 4L << 30;

    /** Bytes read from a separate stream first, so that both JVMs JIT-compile the read path. */
    private static final long WARM_UP_BYTES = 1L << 30;

    /** The read fails if no event arrives within this time. */
    private static final long IDLE_TIMEOUT_SECONDS = 60;

    private CatchUpBenchmark() {}

    /**
     * Runs the benchmark.
     *
     * @param directory a directory on the server's disk
     */
    static void measure(BenchmarkDriver driver, Path directory, ResultRecorder results) throws Exception {
        double file = DiskBenchmark.sequentialRead(directory, BYTES);
        results.add(Metric.SEQUENTIAL_READ, file);
        var unused = measureReadThroughput(driver, "history-to-begin-with", WARM_UP_BYTES, 1_024);
        double small = measureReadThroughput(driver, "history-of-small-events", BYTES, 1_024);
        results.add(Metric.CATCH_UP_1_KB, small);
        results.add(Metric.CATCH_UP_1_KB_RATIO, small / file);
        double large = measureReadThroughput(driver, "history-of-large-events", BYTES, 100 * 1_024);
        results.add(Metric.CATCH_UP_100_KB, large);
        results.add(Metric.CATCH_UP_100_KB_RATIO, large / file);
    }

    /** Reads the first {@code events} events of the open stream once per round. */
    static void measureRounds(BenchmarkDriver history, long events, int eventBytes, ResultRecorder results)
            throws Exception {
        ServerResourceMonitor servers = new ServerResourceMonitor();
        // The first pass warms up both JVMs and loads the page cache.
        var unused = readAll(history, events, eventBytes);
        history.stopReading();
        double gigabytes = events * eventBytes / 1e9;
        for (int round = 0; round < SustainedLoad.ROUNDS; round++) {
            double cpuSeconds = servers.cpuSeconds();
            long clientNanos = ClientCpuMeter.nanos();
            results.add(Metric.STEADY_CATCH_UP, readAll(history, events, eventBytes));
            results.add(Metric.STEADY_CATCH_UP_CPU, (servers.cpuSeconds() - cpuSeconds) / gigabytes);
            results.add(Metric.STEADY_CATCH_UP_CLIENT_CPU, (ClientCpuMeter.nanos() - clientNanos) / 1e9 / gigabytes);
            history.stopReading();
        }
    }

    /** Returns the read throughput in MB/s. */
    private static double measureReadThroughput(BenchmarkDriver driver, String stream, long bytes, int eventBytes)
            throws Exception {
        driver.open(stream, 1);
        long events = bytes / eventBytes;
        SaturatingWriter writer = new SaturatingWriter(
                driver.writer(),
                new String[] {"key"},
                eventBytes,
                SaturatingWriter.MAX_IN_FLIGHT_BYTES,
                new AtomicLong());
        writer.write(events);
        writer.finish();
        new ServerResourceMonitor().awaitIdle();
        return readAll(driver, events, eventBytes);
    }

    /** Reads {@code events} events of the open stream, and returns the MB/s from the first to the last. */
    private static double readAll(BenchmarkDriver driver, long events, int eventBytes) throws Exception {
        AtomicLong read = new AtomicLong();
        AtomicLong end = new AtomicLong();
        AtomicLong start = new AtomicLong();
        driver.read(event -> {
            long count = read.incrementAndGet();
            if (count == 1) {
                start.set(System.nanoTime());
            } else if (count == events) {
                end.set(System.nanoTime());
            }
        });
        long seen = 0;
        for (long since = System.nanoTime(); end.get() == 0; TimeUnit.MILLISECONDS.sleep(1)) {
            if (read.get() != seen) {
                seen = read.get();
                since = System.nanoTime();
            } else if (System.nanoTime() - since > TimeUnit.SECONDS.toNanos(IDLE_TIMEOUT_SECONDS)) {
                throw new IllegalStateException((events - seen) + " of " + events + " events were not read");
            }
        }
        return events * eventBytes / 1e6 / ((end.get() - start.get()) / 1e9);
    }
}
