/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import io.pravega.client.stream.EventStreamReader;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** Verifies that each key's sequence numbers are read in order, without duplicates or gaps. */
final class KeyOrderVerifier {
    private final int[] next;
    private final AtomicLong count = new AtomicLong();

    KeyOrderVerifier(int keys) {
        this.next = new int[keys];
    }

    long count() {
        return count.get();
    }

    /** Reads until the combined count of all readers reaches {@code total}. */
    void read(EventStreamReader<String> reader, long total) {
        long deadline = System.nanoTime() + HANG_NANOS;
        while (count.get() < total) {
            assertThat(System.nanoTime()).as("%s of %s events", count, total).isLessThan(deadline);
            String event = reader.readNextEvent(500).getEvent();
            if (event != null) {
                add(event);
            }
        }
    }

    /** Reads as long as the condition holds. */
    void readWhile(EventStreamReader<String> reader, BooleanSupplier condition) {
        while (condition.getAsBoolean()) {
            readOnce(reader);
        }
    }

    /** Reads one event if available. */
    void readOnce(EventStreamReader<String> reader) {
        String event = reader.readNextEvent(10).getEvent();
        if (event != null) {
            add(event);
        }
    }

    /** Verifies and records the next event. */
    synchronized void add(String event) {
        int end = event.indexOf('#');
        int key = Integer.parseInt(event.substring(0, end));
        int number = Integer.parseInt(event.substring(end + 1, event.indexOf('#', end + 1)));
        assertThat(number).as("sequence number for key %s", key).isEqualTo(next[key]);
        next[key]++;
        count.incrementAndGet();
    }

    /** Returns the number of events read for a key. */
    synchronized int count(int key) {
        return next[key];
    }

    synchronized void assertComplete(KeyWriter writer) {
        assertThat(next).isEqualTo(writer.written);
    }

    /** Like {@link #assertComplete}, but checks only the keys that the writer used. */
    synchronized void assertContains(KeyWriter writer) {
        for (int key = 0; key < next.length; key++) {
            if (writer.written[key] > 0) {
                assertThat(next[key]).as("event count for key %s", key).isEqualTo(writer.written[key]);
            }
        }
        assertThat(Arrays.stream(writer.written).sum()).isPositive();
    }
}
