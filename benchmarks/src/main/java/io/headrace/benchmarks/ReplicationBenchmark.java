/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import static io.headrace.benchmarks.SustainedLoad.ROUNDS;
import static io.headrace.benchmarks.SustainedLoad.WINDOW_SECONDS;

import java.nio.file.Path;

/**
 * Measures the throughput that a system sustains, and what each byte costs it in CPU time, network traffic and disk
 * space. {@code suites/replication.sh} sets the system properties.
 */
final class ReplicationBenchmark {
    private static final int EVENT_BYTES = 1_024;
    private static final Payload RANDOM = Payload.random(EVENT_BYTES);
    private static final int SEGMENTS = 16;
    private static final int WRITERS = 4;
    private static final int PROBES_PER_SECOND = 1_000;
    private static final int IDLE_SECONDS = 1;

    /** The share of a workload that may remain in the backlog. A segment's last bytes wait for a timer. */
    private static final double NEGLIGIBLE_SHARE = 0.005;

    private static final double MAX_CATCH_UP_BYTES = 100e6 * WINDOW_SECONDS;

    private final BenchmarkDriver driver;
    private final BenchmarkDriver history;
    private final ResultRecorder results;
    private final ServerResourceMonitor servers = new ServerResourceMonitor();
    private final BacklogMonitor backlog = new BacklogMonitor();
    private double historyBytes;

    ReplicationBenchmark(BenchmarkDriver driver, ResultRecorder results) {
        this.driver = driver;
        this.history = driver.fork();
        this.results = results;
    }

    static boolean isEnabled() {
        return Boolean.getBoolean("replication");
    }

    void register(BenchmarkRunner runner) {
        // First, because it has its own warm-up, and bulk writes would inflate the servers' memory.
        runner.add("wide", () -> WideBenchmark.measure(driver, results));
        runner.add(BenchmarkRunner.WARM_UP, this::warmUp);
        runner.add("sustained", this::measureOneSegment);
        runner.add("parallel-writers", this::measureParallelWriters);
        runner.add("catch-up", this::measureCatchUp);
        runner.add("fixed-rate", this::measureLatency);
        // Last, because late writes of the random events would distort its much smaller byte counts.
        runner.add("json", this::measureJson);
    }

    /** Uses many segments, because a single segment may later be placed on any server. */
    private void warmUp() throws Exception {
        int seconds = Integer.getInteger("warm.up", 0);
        if (seconds > 0) {
            driver.open("events-of-1024-warm-up", SEGMENTS);
            SustainedLoad load = new SustainedLoad(driver, SEGMENTS, WRITERS, RANDOM);
            load.run(seconds);
            backlog.awaitAtMost(load.bytes() * NEGLIGIBLE_SHARE);
            servers.awaitIdle(IDLE_SECONDS);
        }
    }

    private void measureOneSegment() throws Exception {
        history.open("events-of-1024", 1);
        SustainedLoad load = new SustainedLoad(history, 1, 1, RANDOM);
        measure(load, Metric.STEADY_WRITE);
        historyBytes = load.bytes();
        results.add(Metric.WRITE_MEMORY, servers.residentBytes() / (double) (1 << 20));
    }

    private void measureParallelWriters() throws Exception {
        driver.open("events-of-1024-spread", SEGMENTS);
        measure(new SustainedLoad(driver, SEGMENTS, WRITERS, RANDOM), Metric.STEADY_PARALLEL);
    }

    /** Reads at most the older half of the stream, because the newest events may still be in a node's cache. */
    private void measureCatchUp() throws Exception {
        long events = (long) (Math.min(historyBytes / 2, MAX_CATCH_UP_BYTES) / EVENT_BYTES);
        CatchUpBenchmark.measureRounds(history, events, EVENT_BYTES, results);
    }

    private void measureLatency() throws Exception {
        driver.open("events-at-" + PROBES_PER_SECOND, 1);
        int seconds = ROUNDS * Math.max(1, WINDOW_SECONDS / 2);
        FixedRateBenchmark.Sample sample =
                FixedRateBenchmark.sample(driver, PROBES_PER_SECOND, 2 * WINDOW_SECONDS, seconds, () -> {});
        for (int round = 0; round < ROUNDS; round++) {
            results.add(
                    Metric.FIXED_RATE_1000_ACKNOWLEDGED_P50,
                    sample.acknowledged().percentile(50, round, ROUNDS));
            results.add(Metric.FIXED_RATE_1000_READ_P50, sample.read().percentile(50, round, ROUNDS));
            results.add(Metric.FIXED_RATE_1000_READ_P99, sample.read().percentile(99, round, ROUNDS));
        }
    }

    private void measureJson() throws Exception {
        driver.open("events-of-wikipedia", 1);
        SustainedLoad load = new SustainedLoad(driver, 1, 1, Payload.wikipediaEdits());
        BackgroundWorkMonitor storage = new BackgroundWorkMonitor(servers, Path.of(System.getProperty("storage")));
        long stored = storage.usedBytes();
        long received = servers.bytesReceivedByBookies();
        measure(load, Metric.JSON);
        results.add(
                Metric.JSON_STORED, (storage.usedBytes() - stored) / load.bytes() / Integer.getInteger("replicas", 1));
        if (received > 0) {
            results.add(Metric.JSON_TO_BOOKIES, (servers.bytesReceivedByBookies() - received) / load.bytes());
        }
    }

    /** Leaves the servers idle, so that deferred work is charged to the workload that caused it. */
    private void measure(SustainedLoad load, Metric metric) throws Exception {
        long written = servers.bytesWritten();
        double cpuSeconds = servers.cpuSeconds();
        results.addThroughput(metric, load.measure(WINDOW_SECONDS));
        backlog.awaitAtMost(load.bytes() * NEGLIGIBLE_SHARE);
        results.add(
                Metric.valueOf(metric + "_AMPLIFICATION"), (servers.awaitIdle(IDLE_SECONDS) - written) / load.bytes());
        results.add(Metric.valueOf(metric + "_CPU"), (servers.cpuSeconds() - cpuSeconds) / (load.bytes() / 1e9));
    }
}
