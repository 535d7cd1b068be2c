/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import static io.headrace.benchmarks.SustainedLoad.ROUNDS;
import static io.headrace.benchmarks.SustainedLoad.WINDOW_SECONDS;
import static io.headrace.benchmarks.SustainedLoad.startThread;
import static io.headrace.benchmarks.WriteBenchmark.secondsSince;

import io.headrace.benchmarks.FixedRateBenchmark.Latencies;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Fills a server and then measures it while retention deletes the oldest data. {@code suites/steady.sh} describes
 * the method and sets the system properties.
 *
 * <p>Every measurement leaves the server idle, so that deferred work is charged to the workload that caused it. Only
 * old data is deleted, because a server that postpones copying would never have to copy data that is deleted early.
 */
final class SteadyStateBenchmark {
    private static final int EVENT_BYTES = 1_024;
    private static final long FILL_EVENTS = Long.getLong("steady.gigabytes", 0) * 1_000_000_000 / EVENT_BYTES;

    private static final long RETENTION_BYTES = FILL_EVENTS / 2 * EVENT_BYTES;
    private static final long HISTORY_EVENTS = FILL_EVENTS / 10;
    private static final long DELETION_EVENTS = FILL_EVENTS / 8;

    /** The number of streams, after the history, whose writing counts as the throughput of the empty server. */
    private static final int EMPTY_SERVER_STREAMS = 2;

    private static final int MIXED_BYTES_PER_SECOND = 40_000_000;
    private static final int PROBES_PER_SECOND = 1_000;

    private final BenchmarkDriver driver;
    private final BenchmarkDriver history;
    private final BenchmarkDriver retained;
    private final List<BenchmarkDriver> deletable = new ArrayList<>();
    private final ResultRecorder results;
    private final ServerResourceMonitor servers = new ServerResourceMonitor();
    private final BackgroundWorkMonitor background;

    SteadyStateBenchmark(BenchmarkDriver driver, Path directory, ResultRecorder results) {
        this.driver = driver;
        this.history = driver.fork();
        this.retained = driver.fork();
        this.results = results;
        this.background = new BackgroundWorkMonitor(servers, directory);
    }

    static boolean isEnabled() {
        return FILL_EVENTS > 0;
    }

    void register(BenchmarkRunner runner) {
        runner.add(BenchmarkRunner.WARM_UP, this::openSharedStreams);
        runner.add("history", this::writeHistory);
        runner.add("fill", this::fill);
        runner.add("sustained", this::measureOneSegment);
        runner.add("fixed-rate", this::measureMixedLoad);
        runner.add("deletion", this::measureDeletions);
        runner.add("catch-up", () -> CatchUpBenchmark.measureRounds(history, HISTORY_EVENTS, EVENT_BYTES, results));
        runner.add("parallel-writers", this::measureParallelWriters);
        runner.add(
                "single-append",
                () -> new WriteBenchmark(driver, results).measureSingleAppends(WINDOW_SECONDS, ROUNDS));
    }

    /** Opens the streams that the first client fills and later clients reuse. */
    private void openSharedStreams() throws Exception {
        history.open("events-of-1024-history", 1);
        retained.openBounded("events-of-1024-retained", 1, RETENTION_BYTES);
    }

    private void writeHistory() throws Exception {
        write(history, HISTORY_EVENTS);
        background.awaitCompletion();
    }

    private void fill() throws Exception {
        while (deletable.size() < Math.max(ROUNDS, EMPTY_SERVER_STREAMS)) {
            BenchmarkDriver stream = driver.fork();
            stream.open("events-of-1024-deleted-" + deletable.size(), 1);
            deletable.add(stream);
        }
        long start = System.nanoTime();
        for (int i = 1; i <= deletable.size(); i++) {
            write(deletable.get(i - 1), DELETION_EVENTS);
            if (i == EMPTY_SERVER_STREAMS) {
                results.add(Metric.EMPTY_WRITE, megabytes(i * DELETION_EVENTS) / secondsSince(start));
            }
        }
        long remaining = FILL_EVENTS - HISTORY_EVENTS - deletable.size() * DELETION_EVENTS;
        write(retained, Math.max(remaining, RETENTION_BYTES / EVENT_BYTES));
        background.awaitCompletion();
    }

    private void measureOneSegment() throws Exception {
        measureThroughput(retained, 1, 1, WINDOW_SECONDS, Metric.STEADY_WRITE);
        results.add(Metric.STEADY_DISK_SPACE, background.usedBytes() / 1e9);
    }

    private void measureParallelWriters() throws Exception {
        driver.openBounded("events-of-1024-spread", 16, RETENTION_BYTES);
        measureThroughput(driver, 16, 4, 2 * WINDOW_SECONDS, Metric.STEADY_PARALLEL);
    }

    private void measureThroughput(BenchmarkDriver stream, int segments, int writers, int warmUpSeconds, Metric metric)
            throws Exception {
        long written = servers.bytesWritten();
        double cpuSeconds = servers.cpuSeconds();
        long start = System.nanoTime();
        SustainedLoad load = new SustainedLoad(stream, segments, writers, Payload.random(EVENT_BYTES));
        results.addThroughput(metric, load.measure(warmUpSeconds));
        double seconds = (background.awaitCompletion() - start) / 1e9;
        double megabytes = load.bytes() / 1e6;
        results.add(Metric.valueOf(metric + "_SETTLED"), megabytes / seconds);
        results.add(Metric.valueOf(metric + "_AMPLIFICATION"), (servers.bytesWritten() - written) / 1e6 / megabytes);
        results.add(Metric.valueOf(metric + "_CPU"), (servers.cpuSeconds() - cpuSeconds) / (megabytes / 1e3));
    }

    private void measureMixedLoad() throws Exception {
        long written = servers.bytesWritten();
        AtomicLong acknowledged = new AtomicLong();
        AtomicBoolean done = new AtomicBoolean();
        SaturatingWriter writer = writer(retained, acknowledged);
        Future<?> load = startThread(() -> writeAtFixedRate(writer, done));
        Latencies latencies;
        try {
            latencies = probe(WINDOW_SECONDS, ROUNDS * WINDOW_SECONDS, () -> {});
        } finally {
            done.set(true);
        }
        load.get();
        for (int round = 0; round < ROUNDS; round++) {
            results.add(Metric.MIXED_P50, latencies.percentile(50, round, ROUNDS));
            results.add(Metric.MIXED_P99, latencies.percentile(99, round, ROUNDS));
        }
        background.awaitCompletion();
        results.add(
                Metric.MIXED_AMPLIFICATION, (servers.bytesWritten() - written) / 1e6 / megabytes(acknowledged.get()));
    }

    private void writeAtFixedRate(SaturatingWriter writer, AtomicBoolean done) throws Exception {
        long start = System.nanoTime();
        long sent = 0;
        while (!done.get()) {
            long due = (long) (secondsSince(start) * MIXED_BYTES_PER_SECOND / EVENT_BYTES);
            writer.write(due - sent);
            sent = due;
            TimeUnit.MILLISECONDS.sleep(1);
        }
        writer.finish();
        results.add(Metric.MIXED_RATE, megabytes(sent) / secondsSince(start));
    }

    private void measureDeletions() throws Exception {
        for (BenchmarkDriver stream : deletable.subList(0, ROUNDS)) {
            long used = background.usedBytes();
            List<Future<?>> deletion = new ArrayList<>();
            Latencies latencies = probe(1, WINDOW_SECONDS, () -> deletion.add(startThread(stream::delete)));
            results.add(Metric.DELETION_FREED, Math.max(0, used - background.usedBytes()) / 1e9);
            deletion.get(0).get();
            results.add(Metric.DELETION_P99, latencies.percentile(99));
            background.awaitCompletion();
        }
    }

    /** Returns the end-to-end latencies of a new, lightly loaded stream. */
    private Latencies probe(int warmUpSeconds, int seconds, Runnable warmedUp) throws Exception {
        driver.open("probe-" + UUID.randomUUID(), 1);
        return FixedRateBenchmark.sample(driver, PROBES_PER_SECOND, warmUpSeconds, seconds, warmedUp)
                .read();
    }

    private static void write(BenchmarkDriver stream, long events) throws Exception {
        SaturatingWriter writer = writer(stream, new AtomicLong());
        writer.write(events);
        writer.finish();
    }

    private static SaturatingWriter writer(BenchmarkDriver stream, AtomicLong acknowledged) throws Exception {
        return new SaturatingWriter(
                stream.writer(),
                SaturatingWriter.keysFor(1),
                EVENT_BYTES,
                SaturatingWriter.MAX_IN_FLIGHT_BYTES,
                acknowledged);
    }

    private static double megabytes(long events) {
        return events * EVENT_BYTES / 1e6;
    }
}
