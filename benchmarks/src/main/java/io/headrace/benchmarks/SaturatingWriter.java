/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import io.headrace.benchmarks.BenchmarkDriver.Writer;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/** Writes events as fast as a limit on unacknowledged bytes allows. Not thread-safe. */
final class SaturatingWriter {
    /** Maximum unacknowledged bytes across all writers of a stream. */
    static final int MAX_IN_FLIGHT_BYTES = 20_000_000;

    private static final long TIMEOUT_SECONDS = 60;

    private final Writer writer;
    private final String[] keys;
    private final Payload payload;
    private final int maxInFlightEvents;
    private final Semaphore permits;
    private final AtomicLong acknowledged;
    private final Runnable onAcknowledged = this::onAcknowledged;
    private long written;

    /**
     * Creates a writer of random events.
     *
     * @param keys the routing keys, used round-robin
     * @param bytes the maximum number of unacknowledged bytes
     * @param acknowledged the acknowledged event counter, which may be shared with other writers
     */
    SaturatingWriter(Writer writer, String[] keys, int eventBytes, int bytes, AtomicLong acknowledged) {
        this(writer, keys, Payload.random(eventBytes), bytes, acknowledged);
    }

    SaturatingWriter(Writer writer, String[] keys, Payload payload, int bytes, AtomicLong acknowledged) {
        this.writer = writer;
        this.keys = keys;
        this.payload = payload;
        this.maxInFlightEvents = (int) (bytes / payload.averageBytes());
        this.permits = new Semaphore(maxInFlightEvents);
        this.acknowledged = acknowledged;
    }

    /** Returns enough routing keys to spread events across {@code segments} segments. */
    static String[] keysFor(int segments) {
        return IntStream.range(0, segments == 1 ? 1 : 16 * segments)
                .mapToObj(number -> "key-" + number)
                .toArray(String[]::new);
    }

    /** Writes until {@link System#nanoTime} reaches {@code end}. */
    void writeUntil(long end) throws InterruptedException {
        for (long left = end - System.nanoTime(); left > 0; left = end - System.nanoTime()) {
            if (permits.tryAcquire(left, TimeUnit.NANOSECONDS)) {
                writeOne();
            }
        }
    }

    /** Writes the given number of events. */
    void write(long events) throws InterruptedException {
        for (long i = 0; i < events; i++) {
            if (!permits.tryAcquire(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IllegalStateException("no event was acknowledged for " + TIMEOUT_SECONDS + " seconds");
            }
            writeOne();
        }
    }

    private void writeOne() {
        writer.write(keys[(int) (written++ % keys.length)], payload.events().get(), onAcknowledged);
    }

    /** Waits until all events are acknowledged. */
    void finish() throws InterruptedException {
        if (!permits.tryAcquire(maxInFlightEvents, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException("timed out waiting for acknowledgements");
        }
        permits.release(maxInFlightEvents);
    }

    private void onAcknowledged() {
        acknowledged.incrementAndGet();
        permits.release();
    }
}
