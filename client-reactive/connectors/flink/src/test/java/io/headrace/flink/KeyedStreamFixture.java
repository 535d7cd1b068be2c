/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.reactivex.rxjava3.core.Flowable;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Creates a stream and writes {@code key/number} events for jobs in other processes. */
final class KeyedStreamFixture {
    private static final int KEYS = 20;

    /** The number of events per round, divided evenly among the keys. */
    static final int EVENTS_PER_ROUND = 20 * KEYS;

    private final HeadraceClient client;
    private final StreamName stream;
    private int nextIndex;
    private int total;

    KeyedStreamFixture(HeadraceClient client, StreamName stream, int segments) {
        this.client = client;
        this.stream = stream;
        // Start with one segment to allow scaling down later. Truncate that segment, or its reader would be assigned
        // all successors.
        create(client, stream);
        scale(segments);
        client.administration()
                .tail(stream)
                .flatMapCompletable(client.administration()::truncate)
                .blockingAwait();
    }

    static void create(HeadraceClient client, StreamName stream) {
        client.administration()
                .createScope(stream.scope())
                .flatMap(created -> client.administration()
                        .createStream(stream, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES)))
                .ignoreElement()
                .blockingAwait();
    }

    /** Returns the number of events written. */
    int count() {
        return total;
    }

    /** Writes one round of events. */
    void write() {
        write(Flowable.range(nextIndex, EVENTS_PER_ROUND).map(i -> i % KEYS + "/" + i / KEYS));
        nextIndex += EVENTS_PER_ROUND;
        total += EVENTS_PER_ROUND;
    }

    /** Writes events for an additional key. Call at most once per key. */
    void write(String key, int events) {
        write(Flowable.range(0, events).map(i -> key + "/" + i));
        total += events;
    }

    private void write(Flowable<String> events) {
        client.writer(stream, Serializers.utf8())
                .writeAll(events, event -> event.substring(0, event.indexOf('/')))
                .blockingAwait();
    }

    /** Scales the stream to the given number of segments. */
    void scale(int segments) {
        Set<Long> current = client.administration().currentSegments(stream).blockingGet().stream()
                .map(StreamSegment::id)
                .collect(Collectors.toSet());
        List<KeyRange> ranges = IntStream.range(0, segments)
                .mapToObj(i -> new KeyRange((double) i / segments, (i + 1.0) / segments))
                .toList();
        client.administration().scale(stream, current, ranges).blockingAwait();
    }

    /** Waits until the target stream has as many events as were written. */
    void awaitCopiedTo(StreamName target) {
        client.reader(target, Serializers.utf8())
                .events()
                .take(total)
                .ignoreElements()
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .blockingAwait();
    }

    /** Returns the target stream's current events. */
    List<String> readAll(StreamName target) {
        return client.reader(target, Serializers.utf8())
                .until(client.administration().tail(target).blockingGet())
                .events()
                .map(Event::value)
                .toList()
                .blockingGet();
    }

    /** Asserts that the target has every event exactly once, in order per key. */
    void assertCopiedTo(StreamName target) {
        List<String> copied = readAll(target);
        assertThat(JobOutputCollector.findOrderViolation(copied)).isEmpty();
        assertThat(copied.size()).isEqualTo(total);
    }
}
