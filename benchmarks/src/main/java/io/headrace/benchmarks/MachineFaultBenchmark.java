/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import io.headrace.benchmarks.BenchmarkDriver.Writer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures how long writes pause when machines fail. The launch script injects the fault that a file named {@code fault}
 * names, and then deletes the file. Latency is measured from each event's scheduled send time to its acknowledgement.
 */
final class MachineFaultBenchmark {
    private static final int SEGMENTS = 16;
    private static final int EVENT_BYTES = 100;
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1) / 400;
    private static final Duration SETTLING_TIME = Duration.ofSeconds(5);

    /** A fault that only an operator would end is repaired after this time. */
    private static final Duration OPERATOR_DELAY = Duration.ofSeconds(15);

    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    private final Path directory;
    private final ResultRecorder results;

    /** The scheduled send times of the unacknowledged events. */
    private final ConcurrentSkipListSet<Long> unacknowledged = new ConcurrentSkipListSet<>();

    private final AtomicLong longestNanos = new AtomicLong();

    MachineFaultBenchmark(Path directory, ResultRecorder results) {
        this.directory = directory;
        this.results = results;
    }

    static boolean isEnabled() {
        return Boolean.getBoolean("machines");
    }

    void register(BenchmarkRunner runner, BenchmarkDriver driver) {
        runner.add(BenchmarkRunner.WARM_UP, () -> startWriting(driver));
        runner.add("no-connections", () -> measure("no-connections", OPERATOR_DELAY, Metric.NO_CONNECTIONS));
        runner.add("zookeeper-outage", this::measureZooKeeperOutage);
        runner.add("lost-leader", () -> measure("lost-leader", TIMEOUT, Metric.LOST_LEADER));
        runner.add("power-failure", () -> measure("power-failure", TIMEOUT, Metric.POWER_FAILURE));
    }

    private void startWriting(BenchmarkDriver driver) throws Exception {
        // With this name, the drivers use their clients' default batching.
        driver.open("wide", SEGMENTS);
        Writer writer = driver.writer();
        Thread thread = new Thread(() -> write(writer), "writer");
        thread.setDaemon(true);
        thread.start();
    }

    private void write(Writer writer) {
        String[] keys = SaturatingWriter.keysFor(SEGMENTS);
        long start = System.nanoTime();
        for (int written = 0; ; written++) {
            long due = start + written * INTERVAL_NANOS;
            LockSupport.parkNanos(due - System.nanoTime());
            unacknowledged.add(due);
            writer.write(keys[written % keys.length], Payload.randomBytes(EVENT_BYTES), () -> {
                longestNanos.accumulateAndGet(System.nanoTime() - due, Math::max);
                unacknowledged.remove(due);
            });
        }
    }

    private void measureZooKeeperOutage() throws Exception {
        prepare();
        inject("zookeeper-outage");
        long repaired = System.nanoTime();
        requireAcknowledgements();
        results.add(Metric.ZOOKEEPER_OUTAGE, (System.nanoTime() - repaired) / 1e9);
    }

    private void measure(String fault, Duration repairDelay, Metric metric) throws Exception {
        prepare();
        inject(fault);
        // Includes events that were sent after the fault.
        TimeUnit.SECONDS.sleep(1);
        if (!awaitAcknowledgements(repairDelay)) {
            System.out.printf("  writes did not resume within %d s; repairing the fault%n", repairDelay.toSeconds());
            inject("repair");
            requireAcknowledgements();
        }
        results.add(metric, longestNanos.get() / 1e9);
    }

    /** Repairs the previous fault, and waits until no write has taken a second for a while. */
    private void prepare() throws Exception {
        inject("repair");
        long start = System.nanoTime();
        do {
            if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                throw new IllegalStateException("writes are still slow " + TIMEOUT.toSeconds() + " s after the repair");
            }
            longestNanos.set(0);
            TimeUnit.NANOSECONDS.sleep(SETTLING_TIME.toNanos());
            requireAcknowledgements();
        } while (longestNanos.get() > TimeUnit.SECONDS.toNanos(1));
        longestNanos.set(0);
    }

    private void inject(String fault) throws IOException, InterruptedException {
        Path file = directory.resolve("fault");
        Files.move(Files.writeString(directory.resolve("next-fault"), fault), file, StandardCopyOption.ATOMIC_MOVE);
        while (Files.exists(file)) {
            TimeUnit.MILLISECONDS.sleep(5);
        }
    }

    private void requireAcknowledgements() throws InterruptedException {
        if (!awaitAcknowledgements(TIMEOUT)) {
            throw new IllegalStateException("events are still unacknowledged after " + TIMEOUT.toSeconds() + " s");
        }
    }

    /** Waits for all events that have been sent so far. Returns false on timeout. */
    private boolean awaitAcknowledgements(Duration timeout) throws InterruptedException {
        long now = System.nanoTime();
        while (unacknowledged.floor(now) != null) {
            if (System.nanoTime() - now > timeout.toNanos()) {
                return false;
            }
            TimeUnit.MILLISECONDS.sleep(5);
        }
        return true;
    }
}
