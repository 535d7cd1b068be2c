/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.Event;
import io.headrace.client.EventReader;
import io.headrace.client.EventWriter;
import io.headrace.client.KeyRange;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReadFrom;
import io.headrace.client.ReaderOptions;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.reactivex.rxjava3.core.Flowable;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class BatchTest extends ClientTest {

    /** The stored size of each test event, in bytes. */
    private static final long STORED_EVENT_BYTES = 9;

    private EventReader<String> reader(StreamName stream) {
        return client.reader(stream, Serializers.utf8());
    }

    private static List<SegmentRange> ranges(EventReader<String> reader) {
        return reader.ranges().toList().blockingGet();
    }

    private static List<String> read(EventReader<String> reader) {
        return reader.ranges()
                .flatMap(reader::events)
                .map(Event::value)
                .toList()
                .blockingGet();
    }

    /**
     * Creates a stream with events "1" and "2" in the initial segment, "3" and "4" in its two successors, and "5" in
     * the final segment.
     */
    private StreamName createThreeEpochStream() {
        StreamName stream = stream("a", 1);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        write(writer, "1", "2");
        scale(stream, new KeyRange(0, 0.5), new KeyRange(0.5, 1));
        write(writer, "3", "4");
        scale(stream, new KeyRange(0, 1));
        write(writer, "5");
        return stream;
    }

    private static void write(EventWriter<String> writer, String... events) {
        writer.writeAll(Flowable.fromArray(events), event -> event).blockingAwait();
    }

    private void scale(StreamName stream, KeyRange... ranges) {
        Set<Long> current = Set.copyOf(admin.currentSegments(stream).blockingGet().stream()
                .map(s -> s.id())
                .toList());
        admin.scale(stream, current, List.of(ranges)).blockingAwait();
    }

    @Test
    void readsAllEpochs() {
        StreamName stream = createThreeEpochStream();
        assertThat(ranges(reader(stream)))
                .extracting(SegmentRange::segmentId)
                .containsExactly(0L, (1L << 32) + 1, (1L << 32) + 2, (2L << 32) + 3);
        assertThat(read(reader(stream))).containsExactlyInAnyOrder("1", "2", "3", "4", "5");
        admin.sealStream(stream).blockingAwait();
        assertThat(read(reader(stream))).containsExactlyInAnyOrder("1", "2", "3", "4", "5");
        assertThat(ranges(reader(stream)).stream()
                        .mapToLong(SegmentRange::length)
                        .sum())
                .isEqualTo(5 * STORED_EVENT_BYTES);
    }

    @Test
    void readsBetweenCuts() {
        StreamName stream = createThreeEpochStream();
        StreamCut middle = new StreamCut(stream, Map.of(0L, STORED_EVENT_BYTES));
        StreamCut tail = admin.tail(stream).blockingGet();
        write(client.writer(stream, Serializers.utf8()), "6");
        assertThat(read(reader(stream).from(ReadFrom.cut(middle)).until(tail)))
                .containsExactlyInAnyOrder("2", "3", "4", "5");
        assertThat(read(reader(stream).until(middle))).containsExactly("1");
        assertThat(read(reader(stream).from(ReadFrom.cut(tail)))).containsExactly("6");
        assertThat(read(reader(stream).from(ReadFrom.latest()))).isEmpty();
        StreamCut afterFirstSegment = new StreamCut(stream, Map.of(0L, StreamCut.END_OF_SEGMENT));
        assertThat(read(reader(stream).from(ReadFrom.cut(afterFirstSegment)))).doesNotContain("1", "2");
    }

    /** The resulting offsets are valid range boundaries. */
    @Test
    void alignsOffsetsToEventBoundaries() {
        StreamName stream = stream("a", 1);
        write(client.writer(stream, Serializers.utf8()), "1", "2");
        admin.truncate(new StreamCut(stream, Map.of(0L, STORED_EVENT_BYTES))).blockingAwait();
        Map<Long, Long> requested = Map.of(0L, 1L, 99L, 0L);
        assertThat(admin.eventsFrom(stream, requested).blockingGet()).isEqualTo(Map.of(0L, STORED_EVENT_BYTES));
        assertThat(admin.eventsFrom(stream, Map.of(0L, 2 * STORED_EVENT_BYTES - 1))
                        .blockingGet())
                .isEqualTo(Map.of(0L, 2 * STORED_EVENT_BYTES));
    }

    @Test
    void reportsSegmentLength() {
        StreamName stream = createThreeEpochStream();
        long last = (2L << 32) + 3;
        assertThat(admin.segmentLength(stream, 0).blockingGet()).isEqualTo(2 * STORED_EVENT_BYTES);
        admin.truncate(new StreamCut(stream, Map.of(last, STORED_EVENT_BYTES))).blockingAwait();
        assertThat(admin.segmentLength(stream, last).blockingGet()).isEqualTo(STORED_EVENT_BYTES);
        assertThat(admin.segmentLength(stream, 0).blockingGet()).isEqualTo(2 * STORED_EVENT_BYTES);
        assertThatThrownBy(() -> admin.segmentLength(stream, 99).blockingGet()).isInstanceOf(NotFoundException.class);
    }

    @Test
    void handlesTruncationBeforeAndAfterListingRanges() {
        StreamName stream = stream("a", 1);
        write(client.writer(stream, Serializers.utf8()), "1", "2", "3");
        List<SegmentRange> stale = ranges(reader(stream));
        admin.truncate(new StreamCut(stream, Map.of(0L, 2 * STORED_EVENT_BYTES)))
                .blockingAwait();
        assertThat(ranges(reader(stream)))
                .containsExactly(new SegmentRange(stream, 0, 2 * STORED_EVENT_BYTES, 3 * STORED_EVENT_BYTES));
        assertThat(read(reader(stream))).containsExactly("3");
        assertThatThrownBy(() -> reader(stream).events(stale.get(0)).blockingSubscribe())
                .isInstanceOf(TruncatedException.class);
        assertThat(reader(stream)
                        .with(ReaderOptions.defaults().withSkipTruncated(true))
                        .events(stale.get(0))
                        .map(Event::value)
                        .toList()
                        .blockingGet())
                .containsExactly("3");
    }

    @Test
    void handlesMissingAndEmptyStreams() {
        assertThatThrownBy(() -> ranges(reader(new StreamName(scope, "absent"))))
                .isInstanceOf(NotFoundException.class);
        StreamName empty = stream("empty", 2);
        assertThat(ranges(reader(empty))).hasSize(2).allMatch(range -> range.length() == 0);
        assertThat(read(reader(empty))).isEmpty();
    }
}
