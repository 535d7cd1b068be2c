/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import static io.headrace.benchmarks.SustainedLoad.ROUNDS;
import static io.headrace.benchmarks.SustainedLoad.WINDOW_SECONDS;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Writes 1 KB events at a modest, fixed rate to many segments, as most applications do. Latency is measured from each
 * event's scheduled send time to its acknowledgement, to avoid coordinated omission.
 */
final class WideBenchmark {
    private static final int EVENT_BYTES = 1_024;
    private static final int SEGMENTS = 128;
    private static final int EVENTS_PER_SECOND = Integer.getInteger("wide.rate", 2_000);
    private static final int MIN_WARM_UP_WINDOWS = 2;
    private static final int MAX_WARM_UP_WINDOWS = 15;
    private static final double NEGLIGIBLE_COMPILER_CORES = 0.1;
    private static final long DRAIN_SECONDS = 120;

    private final ServerResourceMonitor servers = new ServerResourceMonitor();
    private final String[] keys = SaturatingWriter.keysFor(SEGMENTS);
    private final Recorder latencies = new Recorder(3);
    private final Semaphore acknowledged = new Semaphore(0);
    private final BenchmarkDriver.Writer writer;
    private final long start = System.nanoTime();
    private int written;

    /** The latencies of the events that were acknowledged in a period, and the servers' mean CPU use in cores. */
    private record Window(Histogram nanos, double cores, double compilerCores) {}

    private WideBenchmark(BenchmarkDriver.Writer writer) {
        this.writer = writer;
    }

    static void measure(BenchmarkDriver driver, ResultRecorder results) throws Exception {
        driver.open("wide", SEGMENTS);
        new WideBenchmark(driver.writer()).run(results);
    }

    private void run(ResultRecorder results) throws Exception {
        int windows = 0;
        double compilerCores;
        do {
            compilerCores = writeWindow().compilerCores();
            windows++;
        } while (windows < MIN_WARM_UP_WINDOWS
                || (compilerCores > NEGLIGIBLE_COMPILER_CORES && windows < MAX_WARM_UP_WINDOWS));
        results.add(Metric.WIDE_WARM_UP, windows * (double) WINDOW_SECONDS);
        for (int round = 0; round < ROUNDS; round++) {
            Window window = writeWindow();
            if (window.nanos().getTotalCount() == 0) {
                throw new IllegalStateException("no event was acknowledged for " + WINDOW_SECONDS + " s");
            }
            results.addMillis(Metric.WIDE_P50, window.nanos(), 50);
            results.addMillis(Metric.WIDE_P99, window.nanos(), 99);
            results.add(Metric.WIDE_CPU, window.cores() - window.compilerCores());
            results.add(Metric.WIDE_COMPILER_CPU, window.compilerCores());
        }
        results.add(Metric.WIDE_MEMORY, servers.residentBytes() / (double) (1 << 20));
        if (!acknowledged.tryAcquire(written, DRAIN_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException("events are still unacknowledged after " + DRAIN_SECONDS + " s");
        }
    }

    private Window writeWindow() throws Exception {
        double cpuSeconds = servers.cpuSeconds();
        double compilerSeconds = servers.compilerSeconds();
        long began = System.nanoTime();
        while (System.nanoTime() - began < TimeUnit.SECONDS.toNanos(WINDOW_SECONDS)) {
            long due = start + TimeUnit.SECONDS.toNanos(written) / EVENTS_PER_SECOND;
            for (long early = due - System.nanoTime(); early > 0; early = due - System.nanoTime()) {
                LockSupport.parkNanos(early);
            }
            writer.write(keys[written++ % keys.length], Payload.randomBytes(EVENT_BYTES), () -> {
                latencies.recordValue(System.nanoTime() - due);
                acknowledged.release();
            });
        }
        double seconds = (System.nanoTime() - began) / 1e9;
        return new Window(
                latencies.getIntervalHistogram(),
                (servers.cpuSeconds() - cpuSeconds) / seconds,
                Math.max(0, servers.compilerSeconds() - compilerSeconds) / seconds);
    }
}
