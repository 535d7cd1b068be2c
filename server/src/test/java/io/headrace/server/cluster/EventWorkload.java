/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.WriterOptions;
import io.headrace.server.cluster.EventClient.ReadResult;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Writes numbered events for several keys, and verifies that each key's events are stored exactly once and in order.
 */
final class EventWorkload extends Workload {
    private static final int KEYS = 20;
    private static final int MAX_IN_FLIGHT = 500;
    private static final String PADDING = ":" + "compressible ".repeat(80);

    private final HeadraceClient client;
    private final StreamName stream;
    private final WriterOptions options;
    private final AtomicInteger written = new AtomicInteger();

    EventWorkload(HeadraceClient client, StreamName stream, WriterOptions options) {
        // This many acknowledgements prove that no segment is stalled, because its events would fill the in-flight
        // window.
        super("events", 3 * MAX_IN_FLIGHT, 1);
        this.client = client;
        this.stream = stream;
        this.options = options;
    }

    @Override
    void start() {
        run(this::write);
    }

    private void write() throws InterruptedException {
        EventWriter<String> writer = client.writer(stream, Serializers.utf8(), options);
        Semaphore permits = new Semaphore(scaled(MAX_IN_FLIGHT));
        while (!isStopped()) {
            for (int i = 0; i < KEYS; i++) {
                permits.acquire();
                var unused = writeNext(writer).subscribe(permits::release, this::recordFatalError);
            }
            throttle(10);
        }
        permits.acquire(scaled(MAX_IN_FLIGHT));
    }

    private Completable writeNext(EventWriter<String> writer) {
        int number = written.getAndIncrement();
        return writer.write("key" + number % KEYS, number % KEYS + ":" + number / KEYS + padding(number))
                .ignoreElement()
                .doOnComplete(this::recordSuccess);
    }

    /** Makes some frames and chunk records large enough to be compressed. The interval is prime, so that all keys take turns. */
    private static String padding(int number) {
        return number % 19 == 0 ? PADDING : "";
    }

    /** Writes additional events after the workload has stopped. They initially exist only in the log. */
    void writeOnePerKey() {
        EventWriter<String> writer = client.writer(stream, Serializers.utf8(), options);
        Flowable.range(0, KEYS).flatMapCompletable(key -> writeNext(writer)).blockingAwait();
    }

    /** Returns the number of events written so far. */
    int written() {
        return written.get();
    }

    @Override
    void check() {
        assertThat(assertCompleteOrFailed(client))
                .as("error reading %s", stream)
                .isEmpty();
    }

    /** Reads the stream, which must be in key order, and complete unless the read fails. Returns the error, or an empty string. */
    String assertCompleteOrFailed(HeadraceClient reader) {
        ReadResult result = ReadResult.of(reader, stream);
        result.events().forEach(new OrderChecker()::next);
        if (result.error().isEmpty()) {
            assertThat(result.events().size())
                    .as("events in %s", stream)
                    .isEqualTo(written.get())
                    .isEqualTo((int) successes());
        }
        return result.error();
    }

    /** Verifies that the events of each key are numbered consecutively. */
    static final class OrderChecker {
        private final Map<String, Integer> next = new HashMap<>();
        private int count;

        synchronized void next(String event) {
            String[] parts = event.split(":", -1);
            int expected = next.merge(parts[0], 1, Integer::sum) - 1;
            assertThat(parts[1]).as("next event of key %s", parts[0]).isEqualTo(Integer.toString(expected));
            count++;
        }

        synchronized int count() {
            return count;
        }
    }
}
