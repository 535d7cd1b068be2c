/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.client;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Event;
import io.headrace.client.EventWriter;
import io.headrace.client.ReaderOptions;
import io.headrace.client.SegmentEvent;
import io.headrace.client.SegmentEvent.Finished;
import io.headrace.client.SegmentEvent.Read;
import io.headrace.client.SegmentEvent.Truncated;
import io.headrace.client.SegmentRange;
import io.headrace.client.SegmentReader;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class SegmentReaderTest extends ClientTest {
    private SegmentReader<String> reader;

    @BeforeEach
    void make() {
        reader = client.segmentReader(Serializers.utf8(), ReaderOptions.defaults());
    }

    @Test
    void manySegmentsAreOneFlowAndEachTellsItsEnd() {
        StreamName one = stream("a", 4);
        StreamName other = stream("b", 1);
        write(one, 0, 400);
        for (long segment = 0; segment < 4; segment++) {
            reader.add(whole(one, segment));
        }
        TestSubscriber<SegmentEvent<String>> reading = reader.events().test();
        eventually(() -> events(reading).size() == 400);
        reader.add(whole(other, 0));
        write(other, 400, 500);
        eventually(() -> events(reading).size() == 500);
        assertOrder(events(reading), 10, 500);
        Map<Long, Long> lengths = admin.tail(one).blockingGet().offsets();
        admin.sealStream(one).blockingAwait();
        eventually(() -> ends(reading).size() == 4);
        lengths.forEach(
                (segment, length) -> assertThat(ends(reading)).contains(new Finished<>(name(one, segment), length)));
        reading.assertNotComplete().cancel();
    }

    @Test
    void aSegmentIsPausedResumedAndRemoved() {
        StreamName one = stream("a", 1);
        StreamName other = stream("b", 1);
        reader.add(whole(one, 0));
        reader.add(whole(other, 0));
        TestSubscriber<SegmentEvent<String>> reading = reader.events().test();
        reader.pause(name(one, 0));
        write(one, 0, 10);
        write(other, 10, 20);
        eventually(() -> events(reading).size() == 10);
        assertThat(events(reading)).contains("0/10").doesNotContain("0/0");
        reader.resume(name(one, 0));
        eventually(() -> events(reading).size() == 20);
        reader.remove(name(other, 0));
        write(other, 20, 30);
        write(one, 30, 40);
        eventually(() -> events(reading).size() == 30);
        assertThat(events(reading)).contains("0/30").doesNotContain("0/20");
        reading.cancel();
    }

    @Test
    void deletedDataIsReportedAndOthersGoOn() {
        StreamName one = stream("a", 1);
        StreamName other = stream("b", 1);
        write(one, 0, 10);
        long left = length(one);
        admin.truncate(new StreamCut(one, Map.of(0L, left))).blockingAwait();
        write(one, 10, 20);
        write(other, 20, 30);
        reader.add(whole(one, 0));
        reader.add(whole(other, 0));
        TestSubscriber<SegmentEvent<String>> reading = reader.events().test();
        eventually(() -> events(reading).size() == 10 && !ends(reading).isEmpty());
        assertThat(ends(reading)).containsExactly(new Truncated<>(name(one, 0), left));
        reader.add(new SegmentRange(one, 0, left, Long.MAX_VALUE));
        eventually(() -> events(reading).size() == 20);
        reading.cancel();
    }

    @Test
    void aRangeEndsWhereItSays() {
        StreamName stream = stream("a", 1);
        write(stream, 0, 10);
        long end = length(stream);
        write(stream, 10, 20);
        reader.add(new SegmentRange(stream, 0, 0, end));
        TestSubscriber<SegmentEvent<String>> reading = reader.events().test();
        eventually(() -> !ends(reading).isEmpty());
        assertThat(ends(reading)).containsExactly(new Finished<>(name(stream, 0), end));
        assertThat(events(reading)).hasSize(10);
        reading.cancel();
    }

    /** Models Flink watermark alignment, in which a fast segment is paused and its data must stay on the server. */
    @Test
    void aPausedSegmentTakesNoMoreThanItsShare() {
        StreamName fast = stream("a", 1);
        StreamName slow = stream("b", 1);
        reader.add(whole(fast, 0));
        reader.add(whole(slow, 0));
        reader.pause(name(fast, 0));
        TestSubscriber<SegmentEvent<String>> reading = reader.events().test();
        client.writer(fast, Serializers.bytes())
                .writeAll(Flowable.range(0, 2000).map(i -> new byte[10_000]))
                .blockingAwait();
        double before = reads();
        for (int written = 1; written <= 20; written++) {
            int all = written;
            write(slow, all - 1, all);
            eventually(() -> events(reading).size() == all);
        }
        // One read per event of the slow segment, plus one that may have been in flight for the fast segment.
        assertThat(reads() - before).isLessThanOrEqualTo(21);
        reader.resume(name(fast, 0));
        eventually(() -> events(reading).size() == 2020);
        reading.cancel();
    }

    /** Models a job under backpressure, in which every emission exhausts the demand. */
    @Test
    void aSegmentIsFetchedWhileAnotherOneMeetsAllDemand() {
        StreamName busy = stream("a", 1);
        StreamName other = stream("b", 1);
        client.writer(busy, Serializers.bytes())
                .writeAll(Flowable.range(0, 8000).map(i -> new byte[1000]))
                .blockingAwait();
        write(other, 0, 1);
        double before = reads();
        reader.add(whole(busy, 0));
        TestSubscriber<SegmentEvent<String>> reading = reader.events().test(1);
        eventually(() -> !reading.values().isEmpty());
        eventually(() -> reads() - before >= 2);
        reader.add(whole(other, 0));
        reading.request(1);
        // The first segment still has enough buffered data, so this read must be for the second.
        eventually(() -> reads() - before >= 3);
        reading.cancel();
    }

    @Test
    void itemsAreBoundedAndComeOnlyOnDemand() {
        StreamName stream = stream("a", 1);
        EventWriter<byte[]> writer = client.writer(stream, Serializers.bytes());
        writer.writeAll(Flowable.range(0, 1200).map(i -> new byte[1000]), event -> "k")
                .blockingAwait();
        reader.add(whole(stream, 0));
        TestSubscriber<SegmentEvent<String>> reading = reader.events().test(0);
        reading.request(1);
        eventually(() -> !reading.values().isEmpty());
        reading.request(1);
        eventually(() -> reading.values().size() == 2);
        assertThat(events(reading)).hasSizeBetween(2, 2 * 261);
        reading.request(Long.MAX_VALUE);
        eventually(() -> events(reading).size() == 1200);
        reading.cancel();
        reader.events().test().assertError(IllegalStateException.class);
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

    private static SegmentRange whole(StreamName stream, long segment) {
        return new SegmentRange(stream, segment, 0, Long.MAX_VALUE);
    }

    private static String name(StreamName stream, long segment) {
        return SegmentName.of(stream.scope(), stream.name(), segment).qualified();
    }

    private static List<String> events(TestSubscriber<SegmentEvent<String>> reading) {
        List<String> events = new ArrayList<>();
        for (SegmentEvent<String> one : List.copyOf(reading.values())) {
            if (one instanceof Read<String> read) {
                read.events().stream().map(Event::value).forEach(events::add);
            }
        }
        return events;
    }

    private static List<SegmentEvent<String>> ends(TestSubscriber<SegmentEvent<String>> reading) {
        return List.copyOf(reading.values()).stream()
                .filter(one -> !(one instanceof Read))
                .toList();
    }
}
