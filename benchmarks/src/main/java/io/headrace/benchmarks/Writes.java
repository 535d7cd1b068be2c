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
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/** Measures single-append latency and maximum write throughput. */
final class Writes {
    /** Per-append code rarely runs under batched load, and needs about 20,000 single appends to be JIT-compiled. */
    private static final int LONE_WARM_UP_SECONDS = 20;

    private static final int LONE_APPENDS = 5_000;
    private static final long PATIENCE_SECONDS = 60;

    /** Long enough for both JVMs to finish most JIT compilation. */
    private static final int FIRST_SECONDS = 20;

    private static final int WARM_UP_SECONDS = 3;

    /** Multiple segments exercise new code paths in both JVMs, which take about 30 seconds to compile. */
    private static final int WARM_UP_SECONDS_OF_MANY = 40;

    private static final int MEASURED_SECONDS = 10;

    /** Exceeds the default journal size of a standalone server. */
    private static final long FILLED_BYTES = 9_000_000_000L;

    private static final long BURST_BYTES = 6_000_000_000L;
    private static final long KEPT_BYTES = 10_000_000_000L;

    private final Subject subject;
    private final Results results;

    Writes(Subject subject, Results results) {
        this.subject = subject;
        this.results = results;
    }

    /** Writes at full speed so that measurements do not run against a cold server. */
    void warmUp() throws Exception {
        subject.open("warm-up", 1);
        Flood flood = new Flood(subject.writer(), new String[] {"key"}, 1_024, Flood.BYTES, new AtomicLong());
        flood.writeUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(FIRST_SECONDS));
        flood.finish();
    }

    /** Measures the latency of sequential appends to a single-segment stream. */
    void lone() throws Exception {
        subject.open("lone-appends", 1);
        Subject.Writer writer = subject.writer();
        Histogram nanos = new Histogram(3);
        byte[] event = new byte[1_024];
        Semaphore acknowledged = new Semaphore(0);
        long warm = System.nanoTime() + TimeUnit.SECONDS.toNanos(LONE_WARM_UP_SECONDS);
        while (nanos.getTotalCount() < LONE_APPENDS) {
            long start = System.nanoTime();
            writer.write("key", event, acknowledged::release);
            if (!acknowledged.tryAcquire(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
                throw new IllegalStateException("timed out waiting for an acknowledgement");
            }
            if (start - warm > 0) {
                nanos.recordValue(System.nanoTime() - start);
            }
        }
        results.addMillis(Metric.LONE_APPEND_P50, nanos, 50);
        results.addMillis(Metric.LONE_APPEND_P99, nanos, 99);
    }

    /** Measures throughput with small events, one writer and one segment. */
    void small() throws Exception {
        Throughput throughput = throughput("events-of-100", 100, 1, 1);
        results.add(Metric.WRITE_100_B, throughput.median());
        results.add(Metric.WRITE_100_B_WORST, throughput.worst());
        results.add(Metric.WRITE_100_B_CLIENT_CPU, throughput.clientMicros());
    }

    /** Measures throughput and server resource usage with 1 KB events, one writer and one segment. */
    void medium() throws Exception {
        Servers servers = new Servers();
        double cpuSeconds = servers.cpuSeconds();
        long written = servers.bytesWritten();
        Throughput throughput = throughput("events-of-1024", 1_024, 1, 1);
        double bytes = throughput.acknowledged() * 1_024.0;
        results.add(Metric.WRITE_1_KB, throughput.median());
        results.add(Metric.WRITE_1_KB_WORST, throughput.worst());
        results.add(Metric.WRITE_1_KB_CLIENT_CPU, throughput.clientMicros());
        results.add(Metric.WRITE_1_KB_CPU, (servers.cpuSeconds() - cpuSeconds) / (bytes / 1e9));
        results.add(Metric.WRITE_1_KB_DISK, (servers.awaitQuiet() - written) / bytes);
        results.add(Metric.WRITE_MEMORY, servers.residentBytes() / (double) (1 << 20));
    }

    /**
     * Measures a multi-gigabyte burst after an idle period. Writes and deletes data first, so that the server has files
     * to reuse.
     */
    void burst() throws Exception {
        Servers servers = new Servers();
        subject.open("events-of-1024-deleted", 1);
        write(FILLED_BYTES / 1_024);
        subject.delete();
        long written = servers.awaitQuiet();
        double cpuSeconds = servers.cpuSeconds();
        long start = System.nanoTime();
        subject.open("events-of-1024-in-a-burst", 1);
        long events = BURST_BYTES / 1_024;
        write(events);
        double bytes = events * 1_024.0;
        results.add(Metric.BURST, events / seconds(start));
        results.add(Metric.BURST_CPU, (servers.cpuSeconds() - cpuSeconds) / (bytes / 1e9));
        results.add(Metric.BURST_DISK, (servers.awaitQuiet() - written) / bytes);
        results.add(Metric.BURST_MEMORY, servers.residentBytes() / (double) (1 << 20));
    }

    /**
     * Measures sustained throughput for {@code -Dminutes} minutes (default 10) while retention deletes the oldest data.
     */
    void lasting() throws Exception {
        Servers servers = new Servers();
        subject.openBounded("events-of-1024-for-long", KEPT_BYTES);
        long written = servers.bytesWritten();
        long start = System.nanoTime();
        AtomicLong acknowledged = new AtomicLong();
        Flood flood = new Flood(subject.writer(), new String[] {"key"}, 1_024, Flood.BYTES, acknowledged);
        flood.writeUntil(start + TimeUnit.MINUTES.toNanos(Integer.getInteger("minutes", 10)));
        flood.finish();
        results.add(Metric.LASTING, acknowledged.get() / seconds(start));
        results.add(Metric.LASTING_DISK, (servers.awaitQuiet() - written) / (acknowledged.get() * 1_024.0));
    }

    private void write(long events) throws Exception {
        Flood flood = new Flood(subject.writer(), new String[] {"key"}, 1_024, Flood.BYTES, new AtomicLong());
        flood.write(events);
        flood.finish();
    }

    private static double seconds(long start) {
        return (System.nanoTime() - start) / 1e9;
    }

    /** Measures throughput with large events, one writer and one segment. */
    void large() throws Exception {
        int[] sizes = {10 << 10, 100 << 10, 1_000_000};
        Metric[] metrics = {Metric.WRITE_10_KB, Metric.WRITE_100_KB, Metric.WRITE_1_MB};
        for (int i = 0; i < sizes.length; i++) {
            Throughput throughput = throughput("events-of-" + sizes[i], sizes[i], 1, 1);
            results.add(metrics[i], throughput.median() * sizes[i] / 1e6);
        }
    }

    /** Measures throughput with 1 KB events, 4 writers and 16 segments. */
    void spread() throws Exception {
        Throughput throughput = throughput("spread-events", 1_024, 16, 4);
        results.add(Metric.WRITE_SPREAD, throughput.median());
        results.add(Metric.WRITE_SPREAD_WORST, throughput.worst());
    }

    /** Measures throughput with 1 KB events that one writer spreads across 10,000 segments. */
    void many() throws Exception {
        Throughput throughput = throughput("scattered-events", 1_024, 10_000, 1);
        results.add(Metric.WRITE_MANY, throughput.median());
        results.add(Metric.WRITE_MANY_WORST, throughput.worst());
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

    private Throughput throughput(String stream, int eventBytes, int segments, int writers) throws Exception {
        subject.open(stream, segments);
        int warmUpSeconds = segments == 1 ? WARM_UP_SECONDS : WARM_UP_SECONDS_OF_MANY;
        String[] keys = IntStream.range(0, segments == 1 ? 1 : 16 * segments)
                .mapToObj(number -> "key-" + number)
                .toArray(String[]::new);
        AtomicLong acknowledged = new AtomicLong();
        long start = System.nanoTime();
        long end = start + TimeUnit.SECONDS.toNanos(warmUpSeconds + MEASURED_SECONDS);
        List<Flood> floods = new ArrayList<>();
        for (int i = 0; i < writers; i++) {
            floods.add(new Flood(subject.writer(), keys, eventBytes, Flood.BYTES / writers, acknowledged));
        }
        ExecutorService executor = Executors.newFixedThreadPool(writers);
        try {
            List<Future<?>> running = new ArrayList<>();
            for (Flood flood : floods) {
                running.add(executor.submit(() -> {
                    flood.writeUntil(end);
                    return null;
                }));
            }
            return watched(start + TimeUnit.SECONDS.toNanos(warmUpSeconds), acknowledged, floods, running);
        } finally {
            executor.shutdownNow();
        }
    }

    /** Samples throughput every second starting at {@code from}, then waits for all acknowledgements. */
    private static Throughput watched(long from, AtomicLong acknowledged, List<Flood> floods, List<Future<?>> running)
            throws Exception {
        awaitTime(from);
        long cpuNanos = ClientCpu.nanos();
        long first = acknowledged.get();
        long counted = first;
        List<Long> perSecond = new ArrayList<>();
        for (int second = 1; second <= MEASURED_SECONDS; second++) {
            awaitTime(from + TimeUnit.SECONDS.toNanos(second));
            long now = acknowledged.get();
            perSecond.add(now - counted);
            counted = now;
        }
        double micros = (ClientCpu.nanos() - cpuNanos) / 1e3 / (counted - first);
        for (Future<?> future : running) {
            future.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        }
        for (Flood flood : floods) {
            flood.finish();
        }
        perSecond.sort(null);
        return new Throughput(perSecond, acknowledged.get(), micros);
    }

    private static void awaitTime(long time) throws InterruptedException {
        for (long left = time - System.nanoTime(); left > 0; left = time - System.nanoTime()) {
            TimeUnit.NANOSECONDS.sleep(left);
        }
    }
}
