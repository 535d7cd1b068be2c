/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Event;
import io.headrace.client.EventWriter;
import io.headrace.client.ReaderOptions;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.spi.SegmentEvent;
import io.headrace.client.spi.SegmentEvent.Finished;
import io.headrace.client.spi.SegmentEvent.Read;
import io.headrace.client.spi.SegmentEvent.Truncated;
import io.headrace.client.spi.SegmentReader;
import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class SegmentReaderTest extends ClientTest {
    private SegmentReader<String> reader;

    @BeforeEach
    void createReader() {
        reader = client.segmentReader(Serializers.utf8(), ReaderOptions.defaults());
    }

    @Test
    void mergesSegmentsAndSignalsEachEnd() {
        StreamName one = stream("a", 4);
        StreamName other = stream("b", 1);
        write(one, 0, 400);
        for (long segment = 0; segment < 4; segment++) {
            reader.add(fullRange(one, segment));
        }
        TestSubscriber<SegmentEvent<String>> subscriber = reader.events().test();
        eventually(() -> events(subscriber).size() == 400);
        reader.add(fullRange(other, 0));
        write(other, 400, 500);
        eventually(() -> events(subscriber).size() == 500);
        assertOrder(events(subscriber), 10, 500);
        Map<Long, Long> lengths = admin.tail(one).blockingGet().offsets();
        admin.sealStream(one).blockingAwait();
        eventually(() -> terminalEvents(subscriber).size() == 4);
        lengths.forEach((segment, length) ->
                assertThat(terminalEvents(subscriber)).contains(new Finished<>(name(one, segment), length)));
        subscriber.assertNotComplete().cancel();
    }

    @Test
    void pausesResumesAndRemovesSegments() {
        StreamName one = stream("a", 1);
        StreamName other = stream("b", 1);
        reader.add(fullRange(one, 0));
        reader.add(fullRange(other, 0));
        TestSubscriber<SegmentEvent<String>> subscriber = reader.events().test();
        reader.pause(name(one, 0));
        write(one, 0, 10);
        write(other, 10, 20);
        eventually(() -> events(subscriber).size() == 10);
        assertThat(events(subscriber)).contains("0/10").doesNotContain("0/0");
        reader.resume(name(one, 0));
        eventually(() -> events(subscriber).size() == 20);
        reader.remove(name(other, 0));
        write(other, 20, 30);
        write(one, 30, 40);
        eventually(() -> events(subscriber).size() == 30);
        assertThat(events(subscriber)).contains("0/30").doesNotContain("0/20");
        subscriber.cancel();
    }

    @Test
    void reportsTruncationAndContinuesOtherSegments() {
        StreamName one = stream("a", 1);
        StreamName other = stream("b", 1);
        write(one, 0, 10);
        long startOffset = length(one);
        admin.truncate(new StreamCut(one, Map.of(0L, startOffset))).blockingAwait();
        write(one, 10, 20);
        write(other, 20, 30);
        reader.add(fullRange(one, 0));
        reader.add(fullRange(other, 0));
        TestSubscriber<SegmentEvent<String>> subscriber = reader.events().test();
        eventually(() ->
                events(subscriber).size() == 10 && !terminalEvents(subscriber).isEmpty());
        assertThat(terminalEvents(subscriber)).containsExactly(new Truncated<>(name(one, 0), startOffset));
        reader.add(new SegmentRange(one, 0, startOffset, Long.MAX_VALUE));
        eventually(() -> events(subscriber).size() == 20);
        subscriber.cancel();
    }

    @Test
    void stopsAtRangeEnd() {
        StreamName stream = stream("a", 1);
        write(stream, 0, 10);
        long end = length(stream);
        write(stream, 10, 20);
        reader.add(new SegmentRange(stream, 0, 0, end));
        TestSubscriber<SegmentEvent<String>> subscriber = reader.events().test();
        eventually(() -> !terminalEvents(subscriber).isEmpty());
        assertThat(terminalEvents(subscriber)).containsExactly(new Finished<>(name(stream, 0), end));
        assertThat(events(subscriber)).hasSize(10);
        subscriber.cancel();
    }

    /** Models Flink watermark alignment, in which a fast segment is paused and its data must stay on the server. */
    @Test
    void limitsReadAheadForPausedSegment() {
        StreamName fast = stream("a", 1);
        StreamName slow = stream("b", 1);
        reader.add(fullRange(fast, 0));
        reader.add(fullRange(slow, 0));
        reader.pause(name(fast, 0));
        TestSubscriber<SegmentEvent<String>> subscriber = reader.events().test();
        client.writer(fast, Serializers.bytes())
                .writeAll(Flowable.range(0, 2000).map(i -> new byte[10_000]).map(StreamRecord::of))
                .blockingAwait();
        double before = readCount();
        for (int written = 1; written <= 20; written++) {
            int all = written;
            write(slow, all - 1, all);
            eventually(() -> events(subscriber).size() == all);
        }
        // One read per event of the slow segment, plus one that may have been in flight for the fast segment.
        assertThat(readCount() - before).isLessThanOrEqualTo(21);
        reader.resume(name(fast, 0));
        eventually(() -> events(subscriber).size() == 2020);
        subscriber.cancel();
    }

    /** Models a job under backpressure, in which every emission exhausts the demand. */
    @Test
    void doesNotStarveSegmentsUnderBackpressure() {
        StreamName busy = stream("a", 1);
        StreamName other = stream("b", 1);
        client.writer(busy, Serializers.bytes())
                .writeAll(Flowable.range(0, 8000).map(i -> new byte[1000]).map(StreamRecord::of))
                .blockingAwait();
        write(other, 0, 1);
        double before = readCount();
        reader.add(fullRange(busy, 0));
        TestSubscriber<SegmentEvent<String>> subscriber = reader.events().test(1);
        eventually(() -> !subscriber.values().isEmpty());
        eventually(() -> readCount() - before >= 2);
        reader.add(fullRange(other, 0));
        subscriber.request(1);
        // The first segment still has enough buffered data, so this read must be for the second.
        eventually(() -> readCount() - before >= 3);
        subscriber.cancel();
    }

    @Test
    void emitsBoundedBatchesOnDemand() {
        StreamName stream = stream("a", 1);
        EventWriter<byte[]> writer = client.writer(stream, Serializers.bytes());
        writer.writeAll(Flowable.range(0, 1200).map(i -> new byte[1000]), event -> "k")
                .blockingAwait();
        reader.add(fullRange(stream, 0));
        TestSubscriber<SegmentEvent<String>> subscriber = reader.events().test(0);
        subscriber.request(1);
        eventually(() -> !subscriber.values().isEmpty());
        subscriber.request(1);
        eventually(() -> subscriber.values().size() == 2);
        assertThat(events(subscriber)).hasSizeBetween(2, 2 * 261);
        subscriber.request(Long.MAX_VALUE);
        eventually(() -> events(subscriber).size() == 1200);
        subscriber.cancel();
        reader.events().test().assertError(IllegalStateException.class);
    }

    @Test
    void restartsConnectionAgeAfterOutage() {
        StreamName stream = stream("a", 1);
        Single<Duration> age = reader.connectionAge(name(stream, 0));
        reader.add(fullRange(stream, 0));
        assertThat(age.blockingGet()).isZero();
        TestSubscriber<SegmentEvent<String>> subscriber = reader.events().test();
        eventually(() -> !age.blockingGet().isZero());
        long connectedNanos = System.nanoTime();
        write(stream, 0, 1);
        eventually(() -> events(subscriber).size() == 1);
        Duration sinceConnection = Duration.ofNanos(System.nanoTime() - connectedNanos);
        assertThat(age.blockingGet()).isGreaterThan(sinceConnection);

        server.pause();
        eventually(() -> age.blockingGet().isZero());
        long outageNanos = System.nanoTime();
        server.resume();

        eventually(() -> !age.blockingGet().isZero());
        assertThat(age.blockingGet()).isLessThan(Duration.ofNanos(System.nanoTime() - outageNanos));
        subscriber.assertNoErrors().cancel();
    }

    /** Writes events of the form {@code key/number} across ten keys. */
    private void write(StreamName stream, int from, int to) {
        client.writer(stream, Serializers.utf8())
                .writeAll(
                        Flowable.range(from, to - from).map(i -> i % 10 + "/" + i),
                        event -> event.substring(0, event.indexOf('/')))
                .blockingAwait();
    }

    private long length(StreamName stream) {
        return admin.tail(stream).blockingGet().offsets().values().iterator().next();
    }

    private static SegmentRange fullRange(StreamName stream, long segment) {
        return new SegmentRange(stream, segment, 0, Long.MAX_VALUE);
    }

    private static String name(StreamName stream, long segment) {
        return SegmentName.of(stream.scope(), stream.name(), segment).qualified();
    }

    private static List<String> events(TestSubscriber<SegmentEvent<String>> subscriber) {
        List<String> events = new ArrayList<>();
        for (SegmentEvent<String> one : List.copyOf(subscriber.values())) {
            if (one instanceof Read<String> read) {
                read.events().stream().map(Event::value).forEach(events::add);
            }
        }
        return events;
    }

    private static List<SegmentEvent<String>> terminalEvents(TestSubscriber<SegmentEvent<String>> subscriber) {
        return List.copyOf(subscriber.values()).stream()
                .filter(one -> !(one instanceof Read))
                .toList();
    }
}
