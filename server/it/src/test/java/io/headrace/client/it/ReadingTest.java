/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClientOptions;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.EventReader;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.NotFoundException;
import io.headrace.client.Position;
import io.headrace.client.ReadFrom;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.ReaderOptions;
import io.headrace.client.Serializer;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.StreamWatermark;
import io.headrace.client.TimeWindow;
import io.headrace.client.TruncatedException;
import io.headrace.codecs.name.SegmentName;
import io.headrace.server.SubscriberAwaiter;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class ReadingTest extends ClientTest {

    @Test
    void waitsForNewEvents() {
        StreamName stream = stream("a", 2);
        TestSubscriber<String> subscriber =
                values(client.reader(stream, Serializers.utf8())).test();
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        write(writer, "1");
        SubscriberAwaiter.await(subscriber, 1).assertValues("1");
        write(writer, "2");
        SubscriberAwaiter.await(subscriber, 2).assertValues("1", "2");
        subscriber.assertNotComplete().cancel();
    }

    @Test
    @Tag("long")
    void freesWaitingReadsOfClosedReaders() {
        // A waiting read counts as 1.8 KB, and the client tolerates 2,000 that are abandoned.
        int segments = 2_500;
        long readBytes = 1_700;
        StreamName wide = stream("wide", segments);
        StreamName live = stream("live", 1);
        try (HeadraceClient shared =
                HeadraceClient.connect(ClientOptions.of(server.controller()).withLoops(1))) {
            TestSubscriber<String> remaining =
                    values(shared.reader(live, Serializers.utf8())).test();
            TestSubscriber<String> closing =
                    values(shared.reader(wide, Serializers.utf8())).test();
            eventually("the reads are waiting", ClientTest::bytesHeld, bytes -> bytes > segments * readBytes);

            closing.cancel();

            eventually("the reads are freed", ClientTest::bytesHeld, bytes -> bytes < 100 * readBytes);
            write(client.writer(live, Serializers.utf8()), "1");
            SubscriberAwaiter.await(remaining, 1).assertValues("1").cancel();
        }
    }

    @Test
    void reportsSegmentCountAsStreamScales() {
        StreamName stream = stream("a", 1);
        AtomicInteger segments = new AtomicInteger();
        ReaderOptions options = ReaderOptions.defaults().withSegmentListener(segments::set);
        TestSubscriber<String> subscriber =
                values(client.reader(stream, Serializers.utf8()).with(options)).test();
        eventually("the first segment is reported", segments::get, count -> count == 1);

        scale(stream, new KeyRange(0, 0.5), new KeyRange(0.5, 1));
        eventually("its successors are reported", segments::get, count -> count == 2);
        subscriber.cancel();
    }

    @Test
    void completesAtEndOfSealedStream() {
        StreamName stream = stream("a", 2);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        write(writer, "1", "2", "3");
        TestSubscriber<String> subscriber =
                values(client.reader(stream, Serializers.utf8())).test();
        SubscriberAwaiter.await(subscriber, 3);
        admin.sealStream(stream).blockingAwait();
        assertThat(subscriber.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).values())
                .containsExactlyInAnyOrder("1", "2", "3");
        subscriber.assertComplete();
        values(client.reader(stream, Serializers.utf8()))
                .test(0)
                .awaitDone(1, TimeUnit.SECONDS)
                .assertNoValues()
                .assertNotComplete();
    }

    @Test
    void emitsOnlyOnDemand() {
        StreamName stream = stream("a", 1);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        writer.writeAll(Flowable.range(0, 1000).map(i -> "0/" + i), e -> "k").blockingAwait();
        TestSubscriber<String> subscriber = values(client.reader(stream, Serializers.utf8()))
                .rebatchRequests(1)
                .test(10);
        SubscriberAwaiter.await(subscriber, 10).assertValueCount(10);
        subscriber.request(20);
        SubscriberAwaiter.await(subscriber, 30).assertValueCount(30);
        assertOrder(subscriber.values(), 1, 30);
        subscriber.cancel();
    }

    @Test
    void readsOnlyNewEventsFromLatest() {
        StreamName stream = stream("a", 1);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        write(writer, "old");
        TestSubscriber<String> subscriber = values(
                        client.reader(stream, Serializers.utf8()).from(ReadFrom.latest()))
                .test();
        // The tail is resolved asynchronously after subscription, so keep writing until the reader receives an event.
        Flowable.rangeLong(0, Long.MAX_VALUE)
                .concatMapSingle(i -> writer.write("k", "new " + i))
                .takeWhile(written -> subscriber.values().isEmpty())
                .ignoreElements()
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .blockingAwait();
        assertThat(subscriber.values()).allMatch(event -> event.startsWith("new "));
        subscriber.cancel();
    }

    @Test
    void completesEmptyFromTailOfSealedStream() {
        StreamName stream = stream("a", 2);
        writeKeys(stream, 100, 0);
        // Leave one segment from the first epoch in the final epoch.
        admin.scale(stream, Set.of(1L), List.of(new KeyRange(0.5, 0.75), new KeyRange(0.75, 1)))
                .blockingAwait();
        writeKeys(stream, 100, 100);
        StreamCut tail = admin.tail(stream).blockingGet();
        assertThat(tail.offsets()).hasSize(3).containsKey(0L);
        admin.sealStream(stream).blockingAwait();
        EventReader<String> latest = client.reader(stream, Serializers.utf8()).from(ReadFrom.latest());
        assertThat(latest.start().blockingGet()).isEqualTo(tail);
        assertThat(values(latest).toList().blockingGet()).isEmpty();
    }

    @Test
    void resumesFromAnyPosition() {
        StreamName stream = stream("a", 1);
        scale(stream, new KeyRange(0, 0.2), new KeyRange(0.2, 0.7), new KeyRange(0.7, 1));
        writeKeys(stream, 300, 0);
        scale(stream, new KeyRange(0, 0.5), new KeyRange(0.5, 1));
        writeKeys(stream, 300, 300);
        StreamCut tail = admin.tail(stream).blockingGet();
        EventReader<String> reader = client.reader(stream, Serializers.utf8()).until(tail);
        List<Event<String>> all = reader.events().toList().blockingGet();
        assertThat(all).hasSize(600);
        for (int i = 0; i < all.size(); i += 37) {
            Position position = all.get(i).position();
            List<String> expected = values(all.subList(i + 1, all.size()));
            assertThat(values(reader.from(ReadFrom.position(Position.fromBytes(position.toBytes()))))
                            .toList()
                            .blockingGet())
                    .as("after event %s", i)
                    .containsExactlyInAnyOrderElementsOf(expected);
            assertThat(values(reader.from(ReadFrom.cut(
                                    StreamCut.parse(position.toStreamCut(stream).toText()))))
                            .toList()
                            .blockingGet())
                    .containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    @Test
    void stopsAtEndCut() {
        StreamName stream = stream("a", 2);
        writeKeys(stream, 100, 0);
        StreamCut first = admin.tail(stream).blockingGet();
        writeKeys(stream, 100, 100);
        StreamCut second = StreamCut.fromBytes(admin.tail(stream).blockingGet().toBytes());
        writeKeys(stream, 100, 200);
        EventReader<String> reader = client.reader(stream, Serializers.utf8());
        assertThat(numbers(values(reader.until(first)).toList().blockingGet()))
                .containsExactlyElementsOf(range(0, 100));
        assertThat(numbers(values(reader.from(ReadFrom.cut(first)).until(second))
                        .toList()
                        .blockingGet()))
                .containsExactlyElementsOf(range(100, 200));
        assertThat(values(reader.from(ReadFrom.cut(first)).until(first))
                        .toList()
                        .blockingGet())
                .isEmpty();
    }

    @Test
    void readsMergedSegmentAfterAllPredecessors() {
        StreamName stream = stream("a", 1);
        scale(stream, new KeyRange(0, 0.2), new KeyRange(0.2, 0.4), new KeyRange(0.4, 1));
        writeKeys(stream, 400, 0);
        scale(stream, new KeyRange(0, 1));
        writeKeys(stream, 400, 400);
        scale(stream, new KeyRange(0, 0.3), new KeyRange(0.3, 1));
        writeKeys(stream, 400, 800);
        // A small read-ahead makes the segments finish at different times.
        List<String> read = values(client.reader(stream, Serializers.utf8())
                        .with(ReaderOptions.defaults().withMaxBytesAhead(1024))
                        .until(admin.tail(stream).blockingGet()))
                .toList()
                .blockingGet();
        assertOrder(read, 20, 1200);
    }

    /**
     * Uses a group's cut in which the first of two segments is complete and one successor has been started, while
     * another still depends on the second segment.
     */
    @Test
    void stopsAndResumesAtCutSpanningEpochs() {
        StreamName stream = stream("a", 2);
        writeKeys(stream, 300, 0);
        scale(stream, new KeyRange(0, 0.3), new KeyRange(0.3, 0.7), new KeyRange(0.7, 1));
        writeKeys(stream, 300, 300);
        StreamCut tail = admin.tail(stream).blockingGet();
        long successorId = tail.offsets().firstKey();
        StreamCut middle =
                new StreamCut(stream, Map.of(1L, 0L, successorId, tail.offsets().getOrDefault(successorId, 0L)));
        scale(stream, new KeyRange(0, 0.5), new KeyRange(0.5, 1));
        writeKeys(stream, 300, 600);

        EventReader<String> reader = client.reader(stream, Serializers.utf8());
        Set<Long> read = Set.of(0L, successorId);
        List<String> before = new ArrayList<>();
        List<String> after = new ArrayList<>();
        reader.until(admin.tail(stream).blockingGet())
                .events()
                .blockingForEach(event -> (read.contains(
                                        SegmentName.parse(event.pointer().segment())
                                                .orElseThrow()
                                                .id())
                                ? before
                                : after)
                        .add(event.value()));
        assertThat(values(reader.until(middle))
                        .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                        .toList()
                        .blockingGet())
                .containsExactlyInAnyOrderElementsOf(before);
        // The stream is left unsealed, because reaching its end would release any successors that are still blocked.
        TestSubscriber<String> rest = SubscriberAwaiter.await(
                values(reader.from(ReadFrom.cut(middle))).test(), after.size());
        assertThat(rest.values()).containsExactlyInAnyOrderElementsOf(after);
        for (int key = 0; key < 20; key++) {
            String prefix = key + "/";
            assertThat(rest.values().stream()
                            .filter(event -> event.startsWith(prefix))
                            .map(event -> Integer.parseInt(event.substring(prefix.length()))))
                    .isSorted();
        }
        rest.cancel();
    }

    /**
     * Reads between two reader group cuts: one taken after the first of two segments is fully read, the other after one
     * of its successors is.
     */
    @Test
    void readsBetweenCutsWithBlockedSuccessor() {
        StreamName stream = stream("a", 2);
        scale(stream, new KeyRange(0, 0.3), new KeyRange(0.3, 0.7), new KeyRange(0.7, 1));
        writeKeys(stream, 300, 0);
        long successorId = admin.tail(stream).blockingGet().offsets().firstKey();
        scale(stream, new KeyRange(0, 0.5), new KeyRange(0.5, 1));
        writeKeys(stream, 300, 300);
        EventReader<String> reader = client.reader(stream, Serializers.utf8());
        String segment = SegmentName.of(scope, "a", successorId).qualified();
        List<String> expected = reader.until(admin.tail(stream).blockingGet())
                .events()
                .filter(event -> event.pointer().segment().equals(segment))
                .map(Event::value)
                .toList()
                .blockingGet();
        StreamCut first = new StreamCut(stream, Map.of(1L, 0L, successorId, 0L));
        StreamCut second = new StreamCut(stream, Map.of(1L, 0L));
        assertThat(values(reader.from(ReadFrom.cut(first)).until(second))
                        .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                        .toList()
                        .blockingGet())
                .isNotEmpty()
                .containsExactlyElementsOf(expected);
    }

    @Test
    void continuesAcrossScalingAndRestart() {
        StreamName stream = stream("a", 1);
        TestSubscriber<String> subscriber =
                values(client.reader(stream, Serializers.utf8())).test();
        writeKeys(stream, 100, 0);
        SubscriberAwaiter.await(subscriber, 100);
        scale(stream, new KeyRange(0, 0.5), new KeyRange(0.5, 1));
        writeKeys(stream, 100, 100);
        SubscriberAwaiter.await(subscriber, 200);
        server.pause();
        server.resume();
        writeKeys(stream, 100, 200);
        assertOrder(SubscriberAwaiter.await(subscriber, 300).values(), 20, 300);
        subscriber.cancel();
    }

    @Test
    void failsOnTruncationUnlessSkippingIsEnabled() {
        StreamName stream = stream("a", 1);
        writeKeys(stream, 100, 0);
        StreamCut cut = admin.tail(stream).blockingGet();
        writeKeys(stream, 100, 100);
        StreamCut tail = admin.tail(stream).blockingGet();
        admin.truncate(cut).blockingAwait();
        EventReader<String> reader = client.reader(stream, Serializers.utf8()).until(tail);
        assertThat(numbers(values(reader).toList().blockingGet())).containsExactlyElementsOf(range(100, 200));
        EventReader<String> fromStart = reader.from(ReadFrom.cut(new StreamCut(stream, Map.of(0L, 0L))));
        assertThatThrownBy(() -> values(fromStart).toList().ignoreElement().blockingAwait())
                .isInstanceOf(TruncatedException.class)
                .satisfies(e -> assertThat(((TruncatedException) e).startOffset())
                        .isEqualTo(cut.offsets().get(0L)));
        assertThat(numbers(values(fromStart.with(ReaderOptions.defaults().withSkipTruncated(true)))
                        .toList()
                        .blockingGet()))
                .containsExactlyElementsOf(range(100, 200));
    }

    @Test
    void fetchesEventByPointer() {
        StreamName stream = stream("a", 1);
        writeKeys(stream, 10, 0);
        EventReader<String> reader = client.reader(stream, Serializers.utf8());
        Event<String> third = reader.events().elementAt(2).blockingGet();
        assertThat(reader.fetch(EventPointer.parse(third.pointer().toString())).blockingGet())
                .isEqualTo(third.value());
        assertThat(reader.fetch(EventPointer.fromBytes(third.pointer().toBytes()))
                        .blockingGet())
                .isEqualTo(third.value());
        admin.truncate(admin.tail(stream).blockingGet()).blockingAwait();
        assertThatThrownBy(() -> reader.fetch(third.pointer()).ignoreElement().blockingAwait())
                .isInstanceOf(NotFoundException.class);
    }

    /** The start position depends on ingestion time, not on the writer or its timestamps. */
    @Test
    void startsAtIngestionTime() {
        StreamName stream = stream("a", 1);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        EventReader<String> reader = client.reader(stream, Serializers.utf8());
        write(writer, "early");
        writer.noteTime(Instant.parse("2100-01-01T00:00:00Z")).blockingAwait();
        Instant ingestionTime = timeOf(admin.head(stream).blockingGet());
        assertThat(admin.timesOf(admin.tail(stream).blockingGet()).blockingGet())
                .isEmpty();
        // Find the tail just before the first event that is received in a later second.
        StreamCut end = Flowable.rangeLong(0, Long.MAX_VALUE)
                .concatMapSingle(i -> admin.tail(stream)
                        .flatMap(tail -> writer.write("k", "later " + i).map(written -> tail)))
                .filter(tail -> timeOf(tail).isAfter(ingestionTime))
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .blockingFirst();
        Instant next = timeOf(end);
        assertThat(reader.from(ReadFrom.time(ingestionTime)).start().blockingGet())
                .isEqualTo(admin.head(stream).blockingGet());
        assertThat(reader.from(ReadFrom.time(ingestionTime.plusMillis(999)))
                        .start()
                        .blockingGet())
                .isEqualTo(admin.head(stream).blockingGet());
        assertThat(reader.from(ReadFrom.time(next)).start().blockingGet()).isEqualTo(end);
        assertThat(reader.oldest().blockingGet()).isEqualTo(ingestionTime);
        assertThat(reader.from(ReadFrom.cut(end)).oldest().blockingGet()).isEqualTo(next);
        assertThat(reader.until(admin.head(stream).blockingGet()).oldest().blockingGet())
                .isNull();
        for (Instant future : List.of(Instant.parse("2100-01-01T00:00:00Z"), Instant.MAX)) {
            assertThat(reader.from(ReadFrom.time(future)).start().blockingGet())
                    .isEqualTo(admin.tail(stream).blockingGet());
        }
        assertThat(reader.from(ReadFrom.time(Instant.MIN)).start().blockingGet())
                .isEqualTo(admin.head(stream).blockingGet());
    }

    private Instant timeOf(StreamCut cut) {
        return admin.timesOf(cut).blockingGet().values().iterator().next();
    }

    @Test
    void derivesTimeWindowsFromWriterTimestamps() {
        // Use a recreated stream, whose segment numbers differ from those of the original.
        admin.sealStream(stream("a", 1)).blockingAwait();
        admin.deleteStream(new StreamName(scope, "a")).ignoreElement().blockingAwait();
        StreamName stream = stream("a", 1);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        EventReader<String> reader = client.reader(stream, Serializers.utf8());
        write(writer, "early");
        Position first = reader.events().blockingFirst().position();
        // Watermarks are published periodically.
        Flowable.range(1, 1000)
                .concatMapSingle(i -> writer.noteTime(Instant.ofEpochMilli(i))
                        .andThen(writer.write("k", "later " + i))
                        .delay(100, TimeUnit.MILLISECONDS)
                        .flatMap(written -> reader.timeWindow(first)))
                .takeWhile(window -> window.upper().isEmpty())
                .ignoreElements()
                .blockingAwait();
        StreamWatermark mark = reader.watermarks().blockingFirst();
        assertThat(mark.lower()).isBetween(Instant.ofEpochMilli(1), mark.upper());
        assertThat(mark.cut().offsets().values()).allMatch(offset -> offset > 0);

        long segment = admin.currentSegments(stream).blockingGet().get(0).id();
        Position start = new Position(Map.of(
                SegmentName.of(scope, "a", segment).qualified(), new Position.SegmentPosition(0, Optional.empty())));
        TimeWindow early = reader.timeWindow(start).blockingGet();
        assertThat(early.lower()).isEmpty();
        assertThat(early.upper()).hasValueSatisfying(upper -> assertThat(upper).isBefore(Instant.ofEpochMilli(1000)));
        Position end = reader.until(admin.tail(stream).blockingGet())
                .events()
                .blockingLast()
                .position();
        TimeWindow late = reader.timeWindow(end).blockingGet();
        assertThat(late.lower()).hasValueSatisfying(lower -> assertThat(lower).isBefore(Instant.ofEpochMilli(1000)));
        assertThat(late.upper()).isEmpty();
    }

    @Test
    void omitsValuesAboveMaxValueBytes() {
        StreamName stream = stream("a", 1);
        String large = "x".repeat(3 << 20);
        write(client.writer(stream, Serializers.utf8()), "1", large, large, "4", large);
        EventReader<String> reader = client.reader(stream, Serializers.utf8())
                .with(ReaderOptions.defaults().withMaxBytesAhead(64 << 10).withMaxValueBytes(64 << 10));
        long before = storeStats().getLong("bytesSent");
        List<Event<String>> events =
                reader.until(admin.tail(stream).blockingGet()).events().toList().blockingGet();
        assertThat(storeStats().getLong("bytesSent") - before).isLessThan(1 << 20);
        assertThat(events).extracting(Event::hasValue).containsExactly(true, false, false, true, false);
        assertThat(events.get(3).value()).isEqualTo("4");
        assertThat(reader.fetch(events.get(2).pointer()).blockingGet()).hasSameSizeAs(large);
        assertThat(values(reader.from(ReadFrom.position(events.get(2).position())))
                        .blockingFirst())
                .isEqualTo("4");
    }

    @Test
    void failsForMissingStream() {
        assertThatThrownBy(() -> values(client.reader(new StreamName(scope, "absent"), Serializers.utf8()))
                        .ignoreElements()
                        .blockingAwait())
                .isInstanceOf(NotFoundException.class);
    }

    /** Both streams have the same segment IDs, so the cuts would otherwise appear valid. */
    @Test
    void rejectsCutsFromOtherStreams() {
        StreamName stream = new StreamName(scope, "a");
        StreamName other = new StreamName(scope, "b");
        StreamCut cut = new StreamCut(other, Map.of(0L, 0L));
        EventReader<String> reader = client.reader(stream, Serializers.utf8());
        ReaderGroupConfiguration group = ReaderGroupConfiguration.of(stream);
        List<ThrowingCallable> uses = List.of(
                () -> reader.from(ReadFrom.cut(cut)),
                () -> reader.until(cut),
                () -> group.from(Map.of(stream, cut)),
                () -> group.from(Map.of(other, cut)),
                () -> group.withStream(stream, new Bounds(Optional.empty(), Optional.of(cut))));
        assertThat(uses).allSatisfy(use -> assertThatThrownBy(use).isInstanceOf(IllegalArgumentException.class));
    }

    private void writeKeys(StreamName stream, int events, int first) {
        client.writer(stream, Serializers.utf8())
                .writeAll(
                        Flowable.range(first, events).map(i -> i % 20 + "/" + i),
                        event -> event.substring(0, event.indexOf('/')))
                .blockingAwait();
    }

    private void scale(StreamName stream, KeyRange... ranges) {
        Set<Long> ids = new HashSet<>();
        for (StreamSegment segment : admin.currentSegments(stream).blockingGet()) {
            ids.add(segment.id());
        }
        admin.scale(stream, ids, List.of(ranges)).blockingAwait();
    }

    private static void write(EventWriter<String> writer, String... events) {
        writer.writeAll(Flowable.fromArray(events), e -> "k").blockingAwait();
    }

    private static Flowable<String> values(EventReader<String> reader) {
        return reader.events().map(Event::value);
    }

    private static List<String> values(List<Event<String>> events) {
        List<String> values = new ArrayList<>();
        events.forEach(event -> values.add(event.value()));
        return values;
    }

    private static List<Integer> numbers(List<String> events) {
        TreeMap<Integer, String> sorted = new TreeMap<>();
        events.forEach(event -> sorted.put(Integer.valueOf(event.substring(event.indexOf('/') + 1)), event));
        assertThat(sorted).hasSameSizeAs(events);
        return List.copyOf(sorted.keySet());
    }

    private static List<Integer> range(int from, int to) {
        return Flowable.range(from, to - from).toList().blockingGet();
    }

    @Test
    void propagatesDeserializerError() {
        StreamName stream = stream("a", 1);
        client.writer(stream, Serializers.utf8()).write("1").ignoreElement().blockingAwait();
        AssertionError thrown = new AssertionError("mine");
        Serializer<String> throwing = new Serializer<>() {
            @Override
            public byte[] serialize(String event) {
                throw thrown;
            }

            @Override
            public String deserialize(ByteBuffer bytes) {
                throw thrown;
            }
        };
        client.reader(stream, throwing)
                .events()
                .test()
                .awaitDone(HANG_SECONDS, TimeUnit.SECONDS)
                .assertError(thrown);
    }
}
