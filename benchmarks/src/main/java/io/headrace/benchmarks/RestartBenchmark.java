/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures write downtime when the servers are killed and immediately restarted. Must run last. The launch script kills
 * the servers when a file named {@code restart} appears in their directory, and deletes the file once they have exited.
 */
final class RestartBenchmark {
    private static final int EVENT_BYTES = 1_000;
    private static final int UNACKNOWLEDGED_BYTES = 1_000_000;
    /** Longer than any client caches server metadata. */
    private static final int SECONDS_BEFORE_KILL = 30;

    private static final long TIMEOUT_SECONDS = 120;

    private RestartBenchmark() {}

    static void measure(BenchmarkDriver driver, Path directory, ResultRecorder results, Metric metric)
            throws Exception {
        driver.open("events-over-a-kill", 1);
        AtomicLong acknowledged = new AtomicLong();
        SaturatingWriter writer = new SaturatingWriter(
                driver.writer(), new String[] {"key"}, EVENT_BYTES, UNACKNOWLEDGED_BYTES, acknowledged);
        Thread writerThread = new Thread(() -> {
            try {
                writer.writeUntil(
                        System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS_BEFORE_KILL + 2 * TIMEOUT_SECONDS));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        writerThread.setDaemon(true);
        writerThread.start();
        TimeUnit.SECONDS.sleep(SECONDS_BEFORE_KILL);
        Path restart = Files.createFile(directory.resolve("restart"));
        results.add(metric, measureDowntimeNanos(acknowledged, restart) / 1e9);
        writerThread.interrupt();
    }

    /** Returns the time between the last acknowledgement before the file is deleted and the first one after. */
    private static long measureDowntimeNanos(AtomicLong acknowledged, Path file) throws InterruptedException {
        long seen = -1;
        long last = System.nanoTime();
        while (true) {
            boolean deleted = Files.notExists(file);
            long count = acknowledged.get();
            long now = System.nanoTime();
            if (count != seen && deleted) {
                return now - last;
            }
            if (count != seen) {
                seen = count;
                last = now;
            }
            if (now - last > TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS)) {
                throw new IllegalStateException("timed out waiting for an acknowledgement after the restart");
            }
            TimeUnit.MILLISECONDS.sleep(1);
        }
    }
}
