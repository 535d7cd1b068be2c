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
final class Restart {
    private static final int EVENT_BYTES = 1_000;
    private static final int UNACKNOWLEDGED_BYTES = 1_000_000;
    /** Longer than any client caches server metadata. */
    private static final int SECONDS_BEFORE = 30;

    private static final long PATIENCE_SECONDS = 120;

    private Restart() {}

    static void measure(Subject subject, Path directory, Results results, Metric metric) throws Exception {
        subject.open("events-over-a-kill", 1);
        AtomicLong acknowledged = new AtomicLong();
        Flood flood =
                new Flood(subject.writer(), new String[] {"key"}, EVENT_BYTES, UNACKNOWLEDGED_BYTES, acknowledged);
        Thread writing = new Thread(() -> {
            try {
                flood.writeUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS_BEFORE + 2 * PATIENCE_SECONDS));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        writing.setDaemon(true);
        writing.start();
        TimeUnit.SECONDS.sleep(SECONDS_BEFORE);
        Path restart = Files.createFile(directory.resolve("restart"));
        results.add(metric, nanosWithout(acknowledged, restart) / 1e9);
        writing.interrupt();
    }

    /** Returns the time between the last acknowledgement before the file is deleted and the first one after. */
    private static long nanosWithout(AtomicLong acknowledged, Path file) throws InterruptedException {
        long seen = -1;
        long last = System.nanoTime();
        while (true) {
            boolean isGone = Files.notExists(file);
            long count = acknowledged.get();
            long now = System.nanoTime();
            if (count != seen && isGone) {
                return now - last;
            }
            if (count != seen) {
                seen = count;
                last = now;
            }
            if (now - last > TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS)) {
                throw new IllegalStateException("timed out waiting for an acknowledgement after the restart");
            }
            TimeUnit.MILLISECONDS.sleep(1);
        }
    }
}
