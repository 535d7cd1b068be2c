/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Writes at full speed, without a pause between rounds in which the servers could catch up on background work. */
final class SustainedLoad {
    static final int ROUNDS = Integer.getInteger("rounds", 3);
    static final int WINDOW_SECONDS = Integer.getInteger("window", 8);

    private final ServerResourceMonitor servers = new ServerResourceMonitor();
    private final BacklogMonitor backlog = new BacklogMonitor();
    private final AtomicLong acknowledged = new AtomicLong();
    private final List<SaturatingWriter> writers = new ArrayList<>();
    private final Payload payload;

    /** The acknowledged MB/s of one round, and the servers' CPU seconds per acknowledged GB. */
    record Round(double throughput, double cpuPerGigabyte) {}

    /** The rounds, and the trend of the tiering backlog across them in MB/s. */
    record Result(List<Round> rounds, double backlogGrowth) {
        /** Returns the round's MB/s without the part that only enlarged the backlog. */
        double sustained(Round round) {
            return Math.max(0, round.throughput() - Math.max(0, backlogGrowth));
        }
    }

    /** Creates writers for the driver's open stream, which has {@code segments} segments. */
    SustainedLoad(BenchmarkDriver driver, int segments, int writerCount, Payload payload) throws Exception {
        this.payload = payload;
        String[] keys = SaturatingWriter.keysFor(segments);
        int bytes = SaturatingWriter.MAX_IN_FLIGHT_BYTES / writerCount;
        for (int i = 0; i < writerCount; i++) {
            writers.add(new SaturatingWriter(driver.writer(), keys, payload, bytes, acknowledged));
        }
    }

    /** Writes without measuring. */
    void run(int seconds) throws Exception {
        await(start(System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds)));
    }

    /** Writes for the warm-up and all rounds, and returns when all events are acknowledged. */
    Result measure(int warmUpSeconds) throws Exception {
        long warm = System.nanoTime() + TimeUnit.SECONDS.toNanos(warmUpSeconds);
        List<Future<?>> running = start(warm + ROUNDS * TimeUnit.SECONDS.toNanos(WINDOW_SECONDS));
        // On its own thread, so that a slow response does not extend a round.
        List<Double> backlogs = new ArrayList<>();
        running.add(startThread(() -> {
            for (int second = 0; second <= ROUNDS * WINDOW_SECONDS; second++) {
                WriteBenchmark.awaitTime(warm + TimeUnit.SECONDS.toNanos(second));
                backlogs.add(backlog.bytes());
            }
        }));
        WriteBenchmark.awaitTime(warm);
        List<Round> rounds = new ArrayList<>();
        for (int round = 1; round <= ROUNDS; round++) {
            rounds.add(measureUntil(warm + round * TimeUnit.SECONDS.toNanos(WINDOW_SECONDS)));
        }
        await(running);
        return new Result(rounds, BacklogMonitor.growthPerSample(backlogs) / 1e6);
    }

    /** Returns the acknowledged bytes, including the warm-up. */
    double bytes() {
        return acknowledged.get() * payload.averageBytes();
    }

    private Round measureUntil(long end) throws IOException, InterruptedException {
        double cpuSeconds = servers.cpuSeconds();
        long start = System.nanoTime();
        double before = bytes();
        WriteBenchmark.awaitTime(end);
        double bytes = bytes() - before;
        return new Round(
                bytes / 1e6 / WriteBenchmark.secondsSince(start), (servers.cpuSeconds() - cpuSeconds) / (bytes / 1e9));
    }

    private List<Future<?>> start(long end) {
        List<Future<?>> running = new ArrayList<>();
        for (SaturatingWriter writer : writers) {
            running.add(startThread(() -> {
                writer.writeUntil(end);
                writer.finish();
            }));
        }
        return running;
    }

    private static void await(List<Future<?>> running) throws Exception {
        for (Future<?> thread : running) {
            thread.get();
        }
    }

    static Future<?> startThread(BenchmarkRunner.Measurement action) {
        FutureTask<Boolean> task = new FutureTask<>(() -> {
            action.run();
            return true;
        });
        new Thread(task).start();
        return task;
    }
}
