/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;

/** Measures single-append latency and maximum write throughput. */
final class WriteBenchmark {
    /** Per-append code rarely runs under batched load, and needs about 20,000 single appends to be JIT-compiled. */
    private static final int SINGLE_APPEND_WARM_UP_SECONDS = 20;

    private static final int SINGLE_APPENDS = 5_000;
    private static final long TIMEOUT_SECONDS = 60;

    /** Long enough for both JVMs to finish most JIT compilation. */
    private static final int INITIAL_WARM_UP_SECONDS = 20;

    private static final int WARM_UP_SECONDS = 3;

    /** Multiple segments exercise new code paths in both JVMs, which take about 30 seconds to compile. */
    private static final int MULTI_SEGMENT_WARM_UP_SECONDS = 40;

    private static final int MEASURED_SECONDS = 10;

    /** Several times the default journal size of a standalone server, so that it reaches its steady state. */
    private static final long PREFILL_BYTES = 9_000_000_000L;

    private static final long BURST_BYTES = 6_000_000_000L;
    private static final long RETENTION_BYTES = 10_000_000_000L;

    private final BenchmarkDriver driver;
    private final ResultRecorder results;

    WriteBenchmark(BenchmarkDriver driver, ResultRecorder results) {
        this.driver = driver;
        this.results = results;
    }

    /** Writes at full speed so that measurements do not run against a cold server. */
    void warmUp() throws Exception {
        driver.open("warm-up", 1);
        SaturatingWriter producer = new SaturatingWriter(
                driver.writer(), new String[] {"key"}, 1_024, SaturatingWriter.MAX_IN_FLIGHT_BYTES, new AtomicLong());
        producer.writeUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(INITIAL_WARM_UP_SECONDS));
        producer.finish();
    }

    /** Measures the latency of sequential appends to a single-segment stream. */
    void measureSingleAppends() throws Exception {
        measureSingleAppends(SINGLE_APPEND_WARM_UP_SECONDS, 1);
    }

    void measureSingleAppends(int warmUpSeconds, int rounds) throws Exception {
        driver.open("lone-appends", 1);
        BenchmarkDriver.Writer writer = driver.writer();
        long warm = System.nanoTime() + TimeUnit.SECONDS.toNanos(warmUpSeconds);
        for (int round = 0; round < rounds; round++) {
            recordSingleAppends(writer, warm);
        }
    }

    private void recordSingleAppends(BenchmarkDriver.Writer writer, long warm) throws Exception {
        Histogram nanos = new Histogram(3);

        Semaphore acknowledged = new Semaphore(0);
        while (nanos.getTotalCount() < SINGLE_APPENDS) {
            byte[] event = Payload.randomBytes(1_024);
            long start = System.nanoTime();
            writer.write("key", event, acknowledged::release);
            if (!acknowledged.tryAcquire(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IllegalStateException("timed out waiting for an acknowledgement");
            }
            if (start - warm > 0) {
                nanos.recordValue(System.nanoTime() - start);
            }
        }
        results.addMillis(Metric.SINGLE_APPEND_P50, nanos, 50);
        results.addMillis(Metric.SINGLE_APPEND_P99, nanos, 99);
    }

    /** Measures throughput with small events, one writer and one segment. */
    void measureSmallEvents() throws Exception {
        Throughput throughput = measureThroughput("events-of-100", 100, 1, 1);
        results.add(Metric.WRITE_100_B, throughput.median());
        results.add(Metric.WRITE_100_B_WORST, throughput.worst());
        results.add(Metric.WRITE_100_B_CLIENT_CPU, throughput.clientMicros());
    }

    /** Measures throughput and server resource usage with 1 KB events, one writer and one segment. */
    void measureMediumEvents() throws Exception {
        ServerResourceMonitor servers = new ServerResourceMonitor();
        double cpuSeconds = servers.cpuSeconds();
        long written = servers.bytesWritten();
        Throughput throughput = measureThroughput("events-of-1024", 1_024, 1, 1);
        double bytes = throughput.acknowledged() * 1_024.0;
        results.add(Metric.WRITE_1_KB, throughput.median());
        results.add(Metric.WRITE_1_KB_WORST, throughput.worst());
        results.add(Metric.WRITE_1_KB_CLIENT_CPU, throughput.clientMicros());
        results.add(Metric.WRITE_1_KB_CPU, (servers.cpuSeconds() - cpuSeconds) / (bytes / 1e9));
        results.add(Metric.WRITE_1_KB_AMPLIFICATION, (servers.awaitIdle() - written) / bytes);
        results.add(Metric.WRITE_MEMORY, servers.residentBytes() / (double) (1 << 20));
    }

    /**
     * Measures a multi-gigabyte burst after an idle period. Writes and deletes data first, so that the server has files
     * to reuse.
     */
    void measureBurst() throws Exception {
        ServerResourceMonitor servers = new ServerResourceMonitor();
        driver.open("events-of-1024-deleted", 1);
        write(PREFILL_BYTES / 1_024);
        driver.delete();
        long written = servers.awaitIdle();
        double cpuSeconds = servers.cpuSeconds();
        long start = System.nanoTime();
        driver.open("events-of-1024-in-a-burst", 1);
        long events = BURST_BYTES / 1_024;
        write(events);
        double bytes = events * 1_024.0;
        results.add(Metric.BURST, events / secondsSince(start));
        results.add(Metric.BURST_CPU, (servers.cpuSeconds() - cpuSeconds) / (bytes / 1e9));
        results.add(Metric.BURST_WRITE_AMPLIFICATION, (servers.awaitIdle() - written) / bytes);
        results.add(Metric.BURST_MEMORY, servers.residentBytes() / (double) (1 << 20));
    }

    /**
     * Measures sustained throughput for {@code -Dminutes} minutes (default 10) while retention deletes the oldest data.
     */
    void measureSustained() throws Exception {
        ServerResourceMonitor servers = new ServerResourceMonitor();
        driver.openBounded("events-of-1024-for-long", 1, RETENTION_BYTES);
        long written = servers.bytesWritten();
        long start = System.nanoTime();
        AtomicLong acknowledged = new AtomicLong();
        SaturatingWriter producer = new SaturatingWriter(
                driver.writer(), new String[] {"key"}, 1_024, SaturatingWriter.MAX_IN_FLIGHT_BYTES, acknowledged);
        producer.writeUntil(start + TimeUnit.MINUTES.toNanos(Integer.getInteger("minutes", 10)));
        producer.finish();
        results.add(Metric.SUSTAINED_THROUGHPUT, acknowledged.get() / secondsSince(start));
        results.add(
                Metric.SUSTAINED_WRITE_AMPLIFICATION, (servers.awaitIdle() - written) / (acknowledged.get() * 1_024.0));
    }

    private void write(long events) throws Exception {
        SaturatingWriter producer = new SaturatingWriter(
                driver.writer(), new String[] {"key"}, 1_024, SaturatingWriter.MAX_IN_FLIGHT_BYTES, new AtomicLong());
        producer.write(events);
        producer.finish();
    }

    static double secondsSince(long start) {
        return (System.nanoTime() - start) / 1e9;
    }

    /** Measures throughput with large events, one writer and one segment. */
    void measureLargeEvents() throws Exception {
        int[] sizes = {10 << 10, 100 << 10, 1_000_000};
        Metric[] metrics = {Metric.WRITE_10_KB, Metric.WRITE_100_KB, Metric.WRITE_1_MB};
        for (int i = 0; i < sizes.length; i++) {
            Throughput throughput = measureThroughput("events-of-" + sizes[i], sizes[i], 1, 1);
            results.add(metrics[i], throughput.median() * sizes[i] / 1e6);
        }
    }

    /** Measures throughput with 1 KB events, 4 writers and 16 segments. */
    void measureParallelWriters() throws Exception {
        Throughput throughput = measureThroughput("events-of-1024-spread", 1_024, 16, 4);
        results.add(Metric.WRITE_16_SEGMENTS, throughput.median());
        results.add(Metric.WRITE_16_SEGMENTS_WORST, throughput.worst());
    }

    /** Measures throughput with 1 KB events that one writer spreads across 10,000 segments. */
    void measureManySegments() throws Exception {
        Throughput throughput = measureThroughput("scattered-events", 1_024, 10_000, 1);
        results.add(Metric.WRITE_10000_SEGMENTS, throughput.median());
        results.add(Metric.WRITE_10000_SEGMENTS_WORST, throughput.worst());
    }

    /**
     * The result of a throughput measurement.
     *
     * @param perSecond the acknowledged event count for each measured second, sorted
     * @param acknowledged the total acknowledged events, including warm-up
     * @param clientMicros the client CPU time per event, in microseconds
     */
    private record Throughput(List<Long> perSecond, long acknowledged, double clientMicros) {
        double median() {
            return perSecond.get(perSecond.size() / 2);
        }

        double worst() {
            return perSecond.get(0);
        }
    }

    private Throughput measureThroughput(String stream, int eventBytes, int segments, int writers) throws Exception {
        int warmUpSeconds = segments == 1 ? WARM_UP_SECONDS : MULTI_SEGMENT_WARM_UP_SECONDS;

        driver.open(stream, segments);
        String[] keys = SaturatingWriter.keysFor(segments);
        AtomicLong acknowledged = new AtomicLong();
        long start = System.nanoTime();
        long end = start + TimeUnit.SECONDS.toNanos(warmUpSeconds + MEASURED_SECONDS);
        List<SaturatingWriter> producers = new ArrayList<>();
        for (int i = 0; i < writers; i++) {
            producers.add(new SaturatingWriter(
                    driver.writer(), keys, eventBytes, SaturatingWriter.MAX_IN_FLIGHT_BYTES / writers, acknowledged));
        }
        ExecutorService executor = Executors.newFixedThreadPool(writers);
        try {
            List<Future<?>> running = new ArrayList<>();
            for (SaturatingWriter producer : producers) {
                running.add(executor.submit(() -> {
                    producer.writeUntil(end);
                    return null;
                }));
            }
            return sampleThroughput(start + TimeUnit.SECONDS.toNanos(warmUpSeconds), acknowledged, producers, running);
        } finally {
            executor.shutdownNow();
        }
    }

    /** Samples throughput every second starting at {@code from}, then waits for all acknowledgements. */
    private static Throughput sampleThroughput(
            long from, AtomicLong acknowledged, List<SaturatingWriter> producers, List<Future<?>> running)
            throws Exception {
        awaitTime(from);
        long cpuNanos = ClientCpuMeter.nanos();
        long first = acknowledged.get();
        long counted = first;
        List<Long> perSecond = new ArrayList<>();
        for (int second = 1; second <= MEASURED_SECONDS; second++) {
            awaitTime(from + TimeUnit.SECONDS.toNanos(second));
            long now = acknowledged.get();
            perSecond.add(now - counted);
            counted = now;
        }
        double micros = (ClientCpuMeter.nanos() - cpuNanos) / 1e3 / (counted - first);
        for (Future<?> future : running) {
            future.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }
        for (SaturatingWriter producer : producers) {
            producer.finish();
        }
        perSecond.sort(null);
        return new Throughput(perSecond, acknowledged.get(), micros);
    }

    static void awaitTime(long time) throws InterruptedException {
        for (long left = time - System.nanoTime(); left > 0; left = time - System.nanoTime()) {
            TimeUnit.NANOSECONDS.sleep(left);
        }
    }
}
