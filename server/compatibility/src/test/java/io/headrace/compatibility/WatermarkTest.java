/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.Client.next;
import static io.headrace.compatibility.Client.sizedEvent;
import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pravega.client.segment.impl.Segment;
import io.pravega.client.state.Revision;
import io.pravega.client.state.RevisionedStreamClient;
import io.pravega.client.state.SynchronizerConfig;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.InvalidStreamException;
import io.pravega.client.stream.ReaderConfig;
import io.pravega.client.stream.ReaderGroupConfig;
import io.pravega.client.stream.ScalingPolicy;
import io.pravega.client.stream.StreamConfiguration;
import io.pravega.client.stream.TimeWindow;
import io.pravega.client.stream.Transaction;
import io.pravega.client.stream.TransactionalEventStreamWriter;
import io.pravega.client.stream.impl.StreamCutImpl;
import io.pravega.client.stream.impl.WriterPosition;
import io.pravega.client.watermark.WatermarkSerializer;
import io.pravega.shared.watermarks.SegmentWithRange;
import io.pravega.shared.watermarks.Watermark;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@DisplayName("Watermarks")
class WatermarkTest {
    @Case("WM-01")
    void emitsWatermarksForTwoWritersAcrossScaling(Client client) throws Exception {
        createStream(client, 2, 10_000);
        MarkStreamReader marks = new MarkStreamReader(client);
        EventStreamWriter<String> first = client.writer("a");
        EventStreamWriter<String> second = client.newClientInSameScope().writer("a");
        long time = 0;
        for (int round = 0; round < 3; round++) {
            int before = marks.all().size();
            while (marks.all().size() < before + 2) {
                time = writeAndNote(first, second, time);
                TimeUnit.MILLISECONDS.sleep(100);
            }
            List<Long> sealed = List.copyOf(SegmentIds.current(client, "a"));
            double middle = 0.3 + 0.1 * round;
            assertThat(SegmentIds.scale(client, "a", sealed, 0.0, middle, 1.0)).isTrue();
        }
        marks.assertOrdered();
        readAboveLowerBounds(client, (int) time * 2);
    }

    @Tag(Server.CLUSTER)
    @Case("WM-02")
    void reportsTimeWindowsToReader(Client client) throws Exception {
        createStream(client, 1, 0);
        MarkStreamReader marks = new MarkStreamReader(client);
        client.write("a", sizedEvent("1", 30), sizedEvent("2", 30));
        for (long i = 1; i <= 3; i++) {
            noteTime(client, "w", 100 * i, Map.of(0L, 30 * i));
            long count = i;
            marks.await(all -> all.size() == count);
        }
        EventStreamReader<String> reader = readerFrom(client, marks.all().get(0));
        assertThat(next(reader)).isEqualTo(sizedEvent("2", 30));
        assertThat(awaitLowerBound(client, reader, 200).getUpperTimeBound()).isEqualTo(300);
        client.write("a", sizedEvent("3", 30));
        assertThat(next(reader)).isEqualTo(sizedEvent("3", 30));
        assertThat(awaitLowerBound(client, reader, 300).getUpperTimeBound()).isNull();
    }

    /** The client reports the offset from its last ordinary acknowledgement. */
    @Test
    void omitsLargeEventFromNotedPositionUntilNextSmallEvent(Client client) {
        createStream(client, 1, 600_000);
        MarkStreamReader marks = new MarkStreamReader(client);
        EventStreamWriter<String> writer = client.writer(
                "a", EventWriterConfig.builder().enableLargeEvents(true).build());
        writer.writeEvent("k", sizedEvent("1", 30)).join();
        writer.writeEvent("k", "x".repeat(9 << 20)).join();
        writer.flush();

        writer.noteTime(1);
        marks.await(all -> all.size() == 1);
        assertThat(marks.all().get(0).getStreamCut().values()).containsExactly(30L);

        writer.writeEvent("k", sizedEvent("2", 30)).join();
        writer.noteTime(2);
        marks.await(all -> all.size() == 2);
        assertThat(marks.all().get(1).getStreamCut().values()).containsExactly(30L + 8 + (9 << 20) + 30);
    }

    /** Creates a reader that starts at the watermark's stream cut. */
    private static EventStreamReader<String> readerFrom(Client client, Watermark mark) {
        Map<Segment, Long> position = new TreeMap<>();
        mark.getStreamCut()
                .forEach((segment, offset) ->
                        position.put(new Segment(client.scope(), "a", segment.getSegmentId()), offset));
        client.createGroup(
                "g",
                ReaderGroupConfig.builder().disableAutomaticCheckpoints().stream(
                                client.scopedStream("a"), new StreamCutImpl(client.scopedStream("a"), position))
                        .build());
        return client.reader("r", "g");
    }

    /**
     * Polls a caught-up reader, so that it reports its position to the group, until its lower time bound reaches
     * {@code time}.
     */
    private static TimeWindow awaitLowerBound(Client client, EventStreamReader<String> reader, long time) {
        long deadline = System.nanoTime() + HANG_NANOS;
        while (true) {
            TimeWindow window = reader.getCurrentTimeWindow(client.scopedStream("a"));
            if (window.getLowerTimeBound() != null && window.getLowerTimeBound() >= time) {
                assertThat(window.getLowerTimeBound()).isEqualTo(time);
                return window;
            }
            assertThat(System.nanoTime())
                    .as("waiting for the lower bound, window is %s", window)
                    .isLessThan(deadline);
            assertThat(reader.readNextEvent(100).getEvent()).isNull();
        }
    }

    @Case("WM-03")
    void emitsWatermarksForTransactions(Client client) throws Exception {
        createStream(client, 2, 10_000);
        MarkStreamReader marks = new MarkStreamReader(client);
        TransactionalEventStreamWriter<String> writer = client.transactions("a");
        long time = 0;
        while (time <= 10 || marks.all().size() < 3) {
            time++;
            Transaction<String> transaction = writer.beginTxn();
            for (int key = 0; key < 4; key++) {
                transaction.writeEvent("k" + key, Long.toString(time));
            }
            transaction.commit(time);
            if (time == 10) {
                assertThat(SegmentIds.scale(client, "a", List.of(0L), 0.0, 0.25, 0.5))
                        .isTrue();
            }
            TimeUnit.MILLISECONDS.sleep(100);
        }
        marks.assertOrdered();
        readAboveLowerBounds(client, (int) time * 4);
    }

    @Case({"WM-04", "WM-09"})
    void deletesWatermarksWithStream(Client client) throws Exception {
        createStream(client, 1, 0);
        noteTime(client, "w", 100, Map.of(0L, 20L));
        new MarkStreamReader(client).await(marks -> marks.size() == 1);
        assertThat(client.streams().sealStream(client.scope(), "a")).isTrue();
        assertThat(client.streams().deleteStream(client.scope(), "a")).isTrue();
        assertThatThrownBy(() -> new MarkStreamReader(client)).isInstanceOf(InvalidStreamException.class);
        createStream(client, 1, 0);
        MarkStreamReader marks = new MarkStreamReader(client);
        assertThat(marks.all()).isEmpty();
        noteTime(client, "w", 50, Map.of(1L, 10L));
        assertThat(marks.await(all -> all.size() == 1)).containsExactly("50-50 {1=10}");
    }

    @Case({"WM-05", "WM-06"})
    void excludesIdleWriter(Client client) throws Exception {
        MarkStreamReader marks = createBlockedStream(client);
        noteTime(client, "one", 100, Map.of(0L, 20L));
        noteTime(client, "two", 102, Map.of(0L, 20L));
        unblock(client, 2_000);
        assertThat(marks.await(all -> all.size() == 3))
                .containsExactly("0-0 {0=1}", "100-102 {0=20}", "102-102 {0=20}");
        noteTime(client, "one", 101, Map.of(0L, 20L));
        awaitWatermarkPass(client);
        assertThat(marks.all()).hasSize(3);
    }

    @Case("WM-07")
    void advancesWatermarksWithShortAggregationTimeout(Client client) throws Exception {
        MarkStreamReader marks = createBlockedStream(client);
        noteTime(client, "one", 50, Map.of(0L, 1L));
        noteTime(client, "two", 80, Map.of(0L, 1L));
        noteTime(client, "three", 150, Map.of(0L, 1L));
        unblock(client, 100);
        assertThat(marks.await(all -> all.size() == 4))
                .containsExactly("0-0 {0=1}", "50-150 {0=1}", "80-150 {0=1}", "150-150 {0=1}");
    }

    @Case("WM-08")
    void emitsWatermarksForTimestampsSentToController(Client client) throws Exception {
        MarkStreamReader marks = createBlockedStream(client);
        noteTime(client, "one", 1, Map.of(0L, 10L));
        noteTime(client, "two", 2, Map.of(0L, 20L));
        unblock(client, 0);
        assertThat(marks.await(all -> all.size() == 3)).containsExactly("0-0 {0=1}", "1-2 {0=20}", "2-2 {0=20}");
        assertThat(marks.all().get(1).getStreamCut()).isEqualTo(Map.of(new SegmentWithRange(0, 0, 1), 20L));
        // The mark stream's revision mark points to the second most recent watermark.
        marks.awaitFromMark("1-2 {0=20}", "2-2 {0=20}");
    }

    @Case("WM-10")
    void rejectsDecreasingTimestampOrPosition(Client client) throws Exception {
        MarkStreamReader marks = createBlockedStream(client);
        noteTime(client, "w", 100, Map.of(0L, 20L));
        assertThatThrownBy(() -> noteTime(client, "w", 50, Map.of(0L, 20L))).isInstanceOf(RuntimeException.class);
        noteTime(client, "w", 100, Map.of(0L, 20L));
        assertThatThrownBy(() -> noteTime(client, "w", 101, Map.of(0L, 19L))).isInstanceOf(RuntimeException.class);
        assertThat(marks.all()).hasSize(1);
        EventStreamWriter<String> writer = client.writer("a");
        writer.noteTime(100);
        writer.noteTime(50);
    }

    @Case("WM-11")
    void notesTimeAutomatically(Client client) throws Exception {
        createStream(client, 1, 0);
        MarkStreamReader marks = new MarkStreamReader(client);
        long before = System.currentTimeMillis();
        EventStreamWriter<String> writer = client.writer(
                "a", EventWriterConfig.builder().automaticallyNoteTime(true).build());
        writer.writeEvent("k", "1").join();
        marks.await(all -> !all.isEmpty());
        assertThat(marks.all().get(0).getLowerTimeBound()).isGreaterThanOrEqualTo(before);
        assertThatThrownBy(() -> writer.noteTime(1)).isInstanceOf(IllegalStateException.class);
    }

    @Case("WM-12")
    void readsWithTimeWindowsDisabled(Client client) {
        createStream(client, 1, 0);
        assertThat(client.controller().sealStream(client.scope(), "_MARKa").join())
                .isTrue();
        client.write("a", "1");
        client.createGroup("g", "a");
        ReaderConfig config = ReaderConfig.builder().disableTimeWindows(true).build();
        EventStreamReader<String> reader =
                client.register(client.events().createReader("r", "g", Client.STRINGS, config));
        assertThat(next(reader)).isEqualTo("1");
        TimeWindow window = reader.getCurrentTimeWindow(client.scopedStream("a"));
        assertThat(window.getLowerTimeBound()).isNull();
        assertThat(window.getUpperTimeBound()).isNull();
    }

    @Case("WM-13")
    void advancesTimeWindowsMonotonically(Client client) throws Exception {
        createStream(client, 2, 10_000);
        MarkStreamReader marks = new MarkStreamReader(client);
        client.createGroup(
                "g",
                ReaderGroupConfig.builder().automaticCheckpointIntervalMillis(1_000).groupRefreshTimeMillis(100).stream(
                                client.scopedStream("a"))
                        .build());
        AtomicBoolean stop = new AtomicBoolean();
        List<Future<Integer>> readers = new ArrayList<>();
        for (String id : List.of("r1", "r2", "r3")) {
            EventStreamReader<String> reader = client.reader(id, "g");
            readers.add(client.runAsync(() -> readWindows(client, reader, stop)));
        }
        EventStreamWriter<String> first = client.writer("a");
        EventStreamWriter<String> second = client.newClientInSameScope().writer("a");
        long time = 0;
        double[][] bounds = {{0, 0.2, 0.4, 0.6, 0.8, 1}, {0, 0.5, 1}, {0, 0.1, 0.3, 0.7, 1}, {0, 0.3, 1}};
        for (double[] next : bounds) {
            int before = marks.all().size();
            while (marks.all().size() < before + 3) {
                time = writeAndNote(first, second, time);
                TimeUnit.MILLISECONDS.sleep(20);
            }
            assertThat(SegmentIds.scale(client, "a", List.copyOf(SegmentIds.current(client, "a")), next))
                    .isTrue();
        }
        stop.set(true);
        int seen = 0;
        for (Future<Integer> reader : readers) {
            seen += reader.get(HANG_SECONDS, TimeUnit.SECONDS);
        }
        assertThat(seen).as("time windows observed by readers").isGreaterThan(6);
        marks.assertOrdered();
    }

    /**
     * Reads until stopped, asserting that neither window bound decreases. Returns the number of distinct lower bounds.
     */
    private static int readWindows(Client client, EventStreamReader<String> reader, AtomicBoolean stop) {
        long lower = Long.MIN_VALUE;
        long upper = Long.MIN_VALUE;
        int seen = 0;
        while (!stop.get()) {
            String event = reader.readNextEvent(100).getEvent();
            if (event != null) {
                assertThat(Long.parseLong(event)).isGreaterThanOrEqualTo(lower);
            }
            TimeWindow window = reader.getCurrentTimeWindow(client.scopedStream("a"));
            if (window.getLowerTimeBound() != null) {
                assertThat(window.getLowerTimeBound()).isGreaterThanOrEqualTo(lower);
                seen += window.getLowerTimeBound() > lower ? 1 : 0;
                lower = window.getLowerTimeBound();
            }
            if (window.getUpperTimeBound() != null) {
                assertThat(window.getUpperTimeBound()).isGreaterThanOrEqualTo(upper);
                upper = window.getUpperTimeBound();
            }
        }
        return seen;
    }

    private static StreamConfiguration configuration(int segments, long timeout) {
        return StreamConfiguration.builder()
                .scalingPolicy(ScalingPolicy.fixed(segments))
                .timestampAggregationTimeout(timeout)
                .build();
    }

    private static void createStream(Client client, int segments, long timeout) {
        client.createScope();
        assertThat(client.streams().createStream(client.scope(), "a", configuration(segments, timeout)))
                .isTrue();
    }

    /**
     * Creates a stream with one watermark. An idle writer blocks further watermarks until {@link #unblock} is called.
     */
    private static MarkStreamReader createBlockedStream(Client client) throws InterruptedException {
        createStream(client, 1, 600_000);
        MarkStreamReader marks = new MarkStreamReader(client);
        noteTime(client, "held", 0, Map.of(0L, 1L));
        marks.await(all -> all.size() == 1);
        return marks;
    }

    private static void unblock(Client client, long timeout) {
        assertThat(client.streams().updateStream(client.scope(), "a", configuration(1, timeout)))
                .isTrue();
    }

    /** Writes an event with the next timestamp on both writers, then notes that timestamp. */
    private static long writeAndNote(EventStreamWriter<String> first, EventStreamWriter<String> second, long time) {
        long now = time + 1;
        first.writeEvent("k" + now, Long.toString(now)).join();
        second.writeEvent("l" + now, Long.toString(now)).join();
        first.noteTime(now);
        second.noteTime(now);
        return now;
    }

    private static void noteTime(Client client, String writer, long time, Map<Long, Long> offsets) {
        Map<Segment, Long> position = new TreeMap<>();
        offsets.forEach((id, offset) -> position.put(new Segment(client.scope(), "a", id), offset));
        client.controller()
                .noteTimestampFromWriter(writer, client.scopedStream("a"), time, new WriterPosition(position))
                .join();
    }

    /** Waits for two watermarks on a helper stream, which guarantees a full watermark pass over all streams. */
    private static void awaitWatermarkPass(Client client) throws InterruptedException {
        Client other = client.newClientInNewScope();
        createStream(other, 1, 0);
        MarkStreamReader marks = new MarkStreamReader(other);
        for (int i = 1; i <= 2; i++) {
            int count = i;
            noteTime(other, "w", i, Map.of(0L, 1L));
            marks.await(all -> all.size() == count);
        }
    }

    /**
     * Reads timestamped events, asserting that a lower bound is eventually reported, never decreases, and never exceeds
     * a later event's timestamp.
     */
    private static void readAboveLowerBounds(Client client, int events) {
        client.createGroup(
                "g",
                ReaderGroupConfig.builder().automaticCheckpointIntervalMillis(1_000).groupRefreshTimeMillis(100).stream(
                                client.scopedStream("a"))
                        .build());
        EventStreamReader<String> reader = client.reader("r", "g");
        long deadline = System.nanoTime() + HANG_NANOS;
        long lower = Long.MIN_VALUE;
        for (int read = 0; read < events || lower == Long.MIN_VALUE; ) {
            String event = reader.readNextEvent(100).getEvent();
            if (event != null) {
                read++;
                assertThat(Long.parseLong(event)).isGreaterThanOrEqualTo(lower);
            }
            Long bound = reader.getCurrentTimeWindow(client.scopedStream("a")).getLowerTimeBound();
            if (bound != null) {
                assertThat(bound).isGreaterThanOrEqualTo(lower);
                lower = bound;
            }
            assertThat(System.nanoTime())
                    .as("%d of %d events, lower bound %d", read, events, lower)
                    .isLessThan(deadline);
        }
    }

    /** Reads the mark stream in the same way as event readers. */
    private static final class MarkStreamReader {
        private final RevisionedStreamClient<Watermark> stream;

        MarkStreamReader(Client client) {
            stream = client.register(client.synchronizers()
                    .createRevisionedStreamClient(
                            "_MARKa",
                            new WatermarkSerializer(),
                            SynchronizerConfig.builder().build()));
        }

        List<Watermark> all() {
            return from(stream.fetchOldestRevision());
        }

        private List<Watermark> from(Revision revision) {
            List<Watermark> marks = new ArrayList<>();
            stream.readFrom(revision).forEachRemaining(entry -> marks.add(entry.getValue()));
            return marks;
        }

        List<String> await(Predicate<List<Watermark>> condition) {
            return formatAll(eventually("watermarks", this::all, condition));
        }

        void awaitFromMark(String... expected) {
            eventually("watermarks after the revision mark", () -> formatAll(fromMark()), List.of(expected)::equals);
        }

        private List<Watermark> fromMark() {
            Revision mark = stream.getMark();
            return mark == null ? List.of() : from(mark);
        }

        private static List<String> formatAll(List<Watermark> marks) {
            return marks.stream().map(MarkStreamReader::format).toList();
        }

        private static String format(Watermark mark) {
            Map<Long, Long> offsets = new TreeMap<>();
            mark.getStreamCut().forEach((segment, offset) -> offsets.put(segment.getSegmentId(), offset));
            return mark.getLowerTimeBound() + "-" + mark.getUpperTimeBound() + " " + offsets;
        }

        void assertOrdered() {
            long lower = Long.MIN_VALUE;
            for (Watermark mark : all()) {
                assertThat(mark.getLowerTimeBound()).isGreaterThan(lower).isLessThanOrEqualTo(mark.getUpperTimeBound());
                lower = mark.getLowerTimeBound();
            }
        }
    }
}
