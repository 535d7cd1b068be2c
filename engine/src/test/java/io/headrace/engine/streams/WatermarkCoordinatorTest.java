/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.createStream;
import static io.headrace.engine.streams.StreamsFixtures.current;
import static io.headrace.engine.streams.StreamsFixtures.fixed;
import static io.headrace.engine.streams.StreamsFixtures.segment;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.Row.MarkRow;
import io.headrace.engine.streams.Row.WriterRow;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply.NoteTimestampStatus;
import io.headrace.engine.streams.api.StreamReply.TransactionCreated;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.headrace.testkit.runner.TestTier;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class WatermarkCoordinatorTest {
    private static final StreamsOptions EACH_SECOND = StreamsOptions.of(0, 1).withWatermarkMillis(1_000);
    private static final String MARKS = "s/_MARKa/0.#epoch.0";

    /** A decoded watermark and its offset in the mark stream. */
    private record DecodedWatermark(long offset, long lower, long upper, StreamCut position) {}

    private static StreamsHarness rig(int segments, long timeout) {
        return prepare(new StreamsHarness(0, EACH_SECOND), segments, timeout);
    }

    private static StreamsHarness prepare(StreamsHarness rig, int segments, long timeout) {
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(new StreamCommand.CreateStream(
                S,
                new StreamConfiguration(
                        ScalingPolicy.fixed(segments), null, timeout, Collections.emptySortedSet(), 0)));
        return rig;
    }

    private static NoteTimestampStatus note(StreamsHarness rig, String writer, long time, StreamCut position) {
        return (NoteTimestampStatus) rig.execute(new StreamCommand.NoteTimestamp(S, writer, time, position));
    }

    /** Decodes all watermarks in a mark stream, as a client would. */
    private static List<DecodedWatermark> marks(StreamsHarness rig, String segment) {
        ByteBuf in = Unpooled.buffer();
        if (rig.store.segments.containsKey(segment)) {
            rig.store.events(segment).forEach(hex -> in.writeByte(HexFormat.fromHexDigits(hex)));
        }
        List<DecodedWatermark> marks = new ArrayList<>();
        while (in.isReadable()) {
            long offset = in.readerIndex();
            assertThat(in.readInt()).isZero();
            assertThat(in.readInt()).isLessThanOrEqualTo(in.readableBytes());
            assertThat(in.readInt()).isEqualTo(0x100);
            in.readInt();
            long lower = in.readLong();
            long upper = in.readLong();
            Map<Long, Long> position = new TreeMap<>();
            for (int remaining = in.readByte(); remaining > 0; remaining--) {
                in.skipBytes(8);
                long id = in.readLong();
                in.skipBytes(16);
                position.put(id, in.readLong());
            }
            marks.add(new DecodedWatermark(offset, lower, upper, StreamCut.of(position)));
        }
        return marks;
    }

    private static List<String> bounds(StreamsHarness rig) {
        return marks(rig, MARKS).stream().map(m -> m.lower() + "-" + m.upper()).toList();
    }

    private static long revisionMark(StreamsHarness rig, String segment) {
        return rig.store.get(segment).attributes.getOrDefault(WatermarkEmission.REVISION_MARK, Long.MIN_VALUE);
    }

    @Test
    void emitsSuccessiveWatermarks() {
        StreamsHarness rig = rig(2, 0);
        rig.advanceTime(2_000);
        assertThat(marks(rig, MARKS)).isEmpty();
        note(rig, "v", 100, cut(0, 5, 1, 5));
        note(rig, "w", 102, cut(0, 7, 1, 4));
        rig.advanceTime(1_000);
        assertThat(marks(rig, MARKS)).containsExactly(new DecodedWatermark(0, 100, 102, cut(0, 7, 1, 5)));
        assertThat(revisionMark(rig, MARKS)).isEqualTo(Long.MIN_VALUE);
        note(rig, "v", 110, cut(0, 9, 1, 5));
        note(rig, "w", 111, cut(0, 7, 1, 8));
        rig.advanceTime(1_000);
        rig.crash();
        note(rig, "v", 120, cut(0, 9, 1, 8));
        note(rig, "w", 120, cut(0, 9, 1, 9));
        rig.advanceTime(1_000);
        List<DecodedWatermark> marks = marks(rig, MARKS);
        assertThat(bounds(rig)).containsExactly("100-102", "110-111", "120-120");
        assertThat(marks.get(1).position()).isEqualTo(cut(0, 9, 1, 8));
        assertThat(marks.get(2).position()).isEqualTo(cut(0, 9, 1, 9));
        assertThat(revisionMark(rig, MARKS)).isEqualTo(marks.get(1).offset());
    }

    /** Covers arbitrary start times, a preceding period without writers, and a recreated stream. */
    @Test
    void includesAllWritersFromFirstPeriod() {
        StreamsHarness rig = rig(1, 0);
        for (int i = 1; i < 20; i++) {
            rig.advanceTime(3_000 + 130 * i);
            int before = bounds(rig).size();
            note(rig, "v", 1_000 * i + 100, cut(0, i));
            rig.advanceTime(800);
            note(rig, "w", 1_000 * i + 50, cut(0, i));
            rig.advanceTime(500);
            assertThat(bounds(rig)).hasSize(before + 1).endsWith((1_000 * i + 50) + "-" + (1_000 * i + 100));
        }
        rig.advanceTime(3_000);
        note(rig, "v", 100_000, cut(0, 20));
        rig.advanceTime(800);
        rig.execute(new StreamCommand.SealStream(S));
        rig.execute(new StreamCommand.DeleteStream(S));
        rig.execute(createStream(S, 1));
        note(rig, "v", 100, cut(1, 1));
        rig.advanceTime(800);
        note(rig, "w", 50, cut(1, 1));
        rig.advanceTime(500);
        assertThat(marks(rig, "s/_MARKa/1.#epoch.0"))
                .extracting(DecodedWatermark::lower)
                .containsExactly(50L);
    }

    @Test
    void waitsForIdleWriter() {
        StreamsHarness rig = rig(1, 3_000);
        note(rig, "v", 100, cut(0, 20));
        note(rig, "w", 102, cut(0, 20));
        rig.advanceTime(1_500);
        assertThat(bounds(rig)).containsExactly("100-102");
        rig.advanceTime(2_000);
        assertThat(bounds(rig)).containsExactly("100-102");
        rig.advanceTime(3_000);
        assertThat(bounds(rig)).containsExactly("100-102", "102-102");
        assertThat(marks(rig, MARKS)).allMatch(m -> m.position().equals(cut(0, 20)));
        note(rig, "v", 101, cut(0, 20));
        rig.advanceTime(10_000);
        assertThat(bounds(rig)).containsExactly("100-102", "102-102");
    }

    @Test
    void dropsIdleWriterAfterShortTimeout() {
        StreamsHarness rig = rig(1, 100);
        note(rig, "u", 50, cut(0, 1));
        note(rig, "v", 80, cut(0, 1));
        note(rig, "w", 150, cut(0, 1));
        rig.advanceTime(3_700);
        assertThat(bounds(rig)).startsWith("50-150", "80-150");
    }

    @Test
    void doesNotWaitForRemovedWriter() {
        StreamsHarness rig = rig(1, 100_000);
        note(rig, "v", 100, cut(0, 1));
        note(rig, "w", 100, cut(0, 1));
        rig.advanceTime(1_500);
        note(rig, "w", 200, cut(0, 2));
        rig.advanceTime(3_000);
        assertThat(bounds(rig)).containsExactly("100-100");
        rig.execute(new StreamCommand.RemoveWriter(S, "v"));
        rig.advanceTime(1_500);
        assertThat(bounds(rig)).containsExactly("100-100", "200-200");
        assertThat(rig.rows(WriterRow.class)).extracting(WriterRow::writer).containsExactly("w");
    }

    @Test
    void skipsIdleStreams() {
        StreamsHarness rig = rig(1, 0);
        note(rig, "v", 100, cut(0, 1));
        rig.advanceTime(3_000);
        assertThat(bounds(rig)).containsExactly("100-100");
        assertThat(rig.rows(WriterRow.class)).isEmpty();
        int executed = rig.store.executed;
        int logged = rig.loggedRecords();
        rig.advanceTime(20_000);
        assertThat(rig.store.executed).isEqualTo(executed);
        assertThat(rig.loggedRecords()).isEqualTo(logged);
        note(rig, "v", 99, cut(0, 1));
        rig.advanceTime(3_000);
        note(rig, "v", 101, cut(0, 1));
        rig.advanceTime(3_000);
        assertThat(bounds(rig)).containsExactly("100-100", "101-101");
    }

    @Test
    void rejectsInvalidTimestampsAndPositions() {
        StreamsHarness rig = rig(1, 0);
        assertThat(note(rig, "v", 100, cut(0, 5))).isEqualTo(NoteTimestampStatus.SUCCESS);
        assertThat(note(rig, "v", 99, cut(0, 5))).isEqualTo(NoteTimestampStatus.INVALID_TIME);
        assertThat(note(rig, "v", 100, cut(0, 5))).isEqualTo(NoteTimestampStatus.SUCCESS);
        assertThat(note(rig, "v", 101, cut(0, 4))).isEqualTo(NoteTimestampStatus.INVALID_POSITION);
        assertThat(note(rig, "v", 101, cut(0, 5, 7, 1))).isEqualTo(NoteTimestampStatus.INVALID_POSITION);
    }

    @Test
    void emitsWatermarksAcrossEpochs() {
        StreamsHarness rig = rig(2, 0);
        note(rig, "v", 100, cut(0, 5, 1, 6));
        rig.advanceTime(1_500);
        rig.execute(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.25, 0.25, 0.5)));
        rig.advanceTime(500);
        note(rig, "v", 200, cut(id(2, 1), 3));
        rig.advanceTime(1_500);
        assertThat(marks(rig, MARKS).get(1).position()).isEqualTo(cut(id(2, 1), 3, id(3, 1), 0, 1, 6));
    }

    @Test
    void emitsWatermarksFromCommitTimestamps() {
        StreamsHarness rig = rig(1, 0);
        TransactionCreated old = begin(rig);
        write(rig, old, "a", "b");
        rig.execute(new StreamCommand.CommitTransaction(S, old.transaction(), "w", 100));
        rig.advanceTime(1_500);
        assertThat(marks(rig, MARKS)).containsExactly(new DecodedWatermark(0, 100, 100, cut(0, 2)));

        TransactionCreated rolled = begin(rig);
        write(rig, rolled, "c");
        rig.execute(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.5, 0.5, 1)));
        rig.runUntilIdle();
        rig.execute(new StreamCommand.CommitTransaction(S, rolled.transaction(), "w", 200));
        rig.advanceTime(2_500);
        assertThat(current(rig, S)).containsExactly("1@3", "2@3");
        assertThat(bounds(rig)).containsExactly("100-100", "200-200");
        assertThat(marks(rig, MARKS).get(1).position()).isEqualTo(cut(id(0, 2), 1));
    }

    /** A position in an epoch that is not yet logged must not be lost, regardless of when the stream is checked. */
    @Test
    void waitsForRollingCommit() {
        for (int wait = 0; wait < 60; wait++) {
            StreamsHarness rig = rig(1, 0);
            TransactionCreated rolled = begin(rig);
            write(rig, rolled, "c");
            rig.execute(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.5, 0.5, 1)));
            rig.runUntilIdle();
            rig.tickAfter(0);
            rig.execute(new StreamCommand.CommitTransaction(S, rolled.transaction(), "w", 200));
            for (int i = 0; i < wait; i++) {
                rig.step();
            }
            rig.tickAfter(1_100);
            rig.advanceTime(2_500);
            assertThat(marks(rig, MARKS))
                    .extracting(DecodedWatermark::position)
                    .as("after %d steps", wait)
                    .containsOnly(cut(id(0, 2), 1));
        }
    }

    private static TransactionCreated begin(StreamsHarness rig) {
        return (TransactionCreated) rig.execute(new StreamCommand.CreateTransaction(S, 600_000));
    }

    private static void write(StreamsHarness rig, TransactionCreated transaction, String... events) {
        for (SegmentRange range : transaction.segments()) {
            String parent = SegmentNames.segment(S, range.id());
            rig.store.append(SegmentName.transactionSegment(parent, transaction.transaction()), events);
        }
    }

    @Test
    void toleratesConcurrentWritesToMarkStream() {
        StreamsHarness rig = rig(1, 0);
        note(rig, "v", 100, cut(0, 1));
        while (rig.rows(MarkRow.class).isEmpty()) {
            rig.step();
        }
        // Write between the length query and the append.
        Collections.addAll(rig.store.events(MARKS), "00", "00", "00", "00", "00", "00", "00", "00");
        rig.advanceTime(500);
        assertThat(rig.store.events(MARKS)).hasSize(8);
        assertThat(rig.rows(MarkRow.class)).extracting(MarkRow::last).containsOnlyNulls();
        rig.store.get(MARKS).attributes.put(WatermarkEmission.REVISION_MARK, 3L);
        rig.advanceTime(1_500);
        note(rig, "v", 200, cut(0, 1));
        rig.advanceTime(1_500);
        assertThat(rig.store.events(MARKS)).hasSize(8 + 2 * 73);
        assertThat(revisionMark(rig, MARKS)).isEqualTo(8);
    }

    @Test
    void emitsWatermarksForSealedStreamUntilDeleted() {
        StreamsHarness rig = rig(1, 0);
        note(rig, "v", 100, cut(0, 1));
        rig.execute(new StreamCommand.SealStream(S));
        rig.advanceTime(1_500);
        assertThat(bounds(rig)).containsExactly("100-100");
        note(rig, "v", 200, cut(0, 2));
        rig.execute(new StreamCommand.DeleteStream(S));
        assertThat(rig.store.segments).isEmpty();
        rig.advanceTime(2_500);
        rig.execute(createStream(S, 1));
        note(rig, "v", 50, cut(1, 3));
        rig.advanceTime(1_500);
        assertThat(marks(rig, "s/_MARKa/1.#epoch.0")).containsExactly(new DecodedWatermark(0, 50, 50, cut(1, 3)));
        assertThat(rig.rows(MarkRow.class)).hasSize(1);
    }

    @Test
    void skipsSealedMarkStream() {
        StreamsHarness rig = rig(1, 0);
        rig.execute(new StreamCommand.SealStream(S.mark()));
        note(rig, "v", 100, cut(0, 1));
        int executed = rig.store.executed;
        rig.advanceTime(5_000);
        assertThat(rig.store.executed).isEqualTo(executed);
    }

    @Test
    void continuesAfterMarkStreamScales() {
        StreamsHarness rig = rig(1, 0);
        note(rig, "v", 100, cut(0, 1));
        rig.advanceTime(1_500);
        rig.execute(new StreamCommand.Scale(S.mark(), Set.of(0L), ranges(0, 1)));
        rig.runUntilIdle();
        for (long time = 200; time < 400; time += 100) {
            note(rig, "v", time, cut(0, time));
            rig.advanceTime(1_500);
        }
        List<DecodedWatermark> marks = marks(rig, "s/_MARKa/1.#epoch.1");
        assertThat(marks).extracting(DecodedWatermark::lower).containsExactly(200L, 300L);
        assertThat(revisionMark(rig, "s/_MARKa/1.#epoch.1")).isZero();
    }

    @Test
    void skipsSystemAndMarkStreams() {
        StreamsHarness rig = rig(1, 0);
        StreamName system = new StreamName("_system", "a");
        rig.execute(createStream(system, 1));
        for (StreamName stream : List.of(system, S.mark())) {
            assertThat(rig.execute(new StreamCommand.NoteTimestamp(stream, "v", 100, cut(0, 1))))
                    .isEqualTo(NoteTimestampStatus.SUCCESS);
        }
        assertThat(rig.rows(WriterRow.class)).isEmpty();
        int executed = rig.store.executed;
        rig.advanceTime(5_000);
        assertThat(rig.store.executed).isEqualTo(executed);
    }

    /** Watermarks from the last two days are retained. */
    @Test
    void truncatesOldWatermarks() {
        StreamsHarness rig =
                prepare(new StreamsHarness(0, StreamsOptions.of(0, 1).withWatermarkMillis(3_600_000)), 1, 0);
        for (int hour = 1; hour <= 200; hour++) {
            note(rig, "v", hour, cut(0, hour));
            rig.now += 3_590_000;
            rig.advanceTime(10_000);
        }
        List<DecodedWatermark> marks = marks(rig, MARKS);
        assertThat(marks.size()).isBetween(195, 201);
        long start = rig.store.get(MARKS).startOffset;
        long remaining = marks.stream().filter(m -> m.offset() >= start).count();
        assertThat(remaining).isBetween(48L, 56L);
        assertThat(marks).extracting(DecodedWatermark::offset).contains(start);
    }

    @Test
    void resumesEmissionImmediatelyAfterCrash() {
        StreamsHarness rig = rig(1, 0);
        note(rig, "v", 100, cut(0, 1));
        while (rig.rows(MarkRow.class).isEmpty()) {
            rig.step();
        }
        rig.crash();
        rig.runUntilIdle();
        assertThat(bounds(rig)).containsExactly("100-100");
        assertThat(isDone(rig, 100)).isTrue();
    }

    @Test
    @Tag("long")
    void emitsWatermarksForManyStreams() {
        StreamsHarness rig = new StreamsHarness(0, StreamsOptions.of(0, 1).withWatermarkMillis(10_000));
        rig.execute(new StreamCommand.CreateScope("s"));
        int streams = 1_000;
        for (int i = 0; i < streams; i++) {
            StreamName name = new StreamName("s", "a" + i);
            rig.execute(createStream(name, 1));
            rig.execute(new StreamCommand.NoteTimestamp(name, "w", 1, cut(0, 1)));
        }
        rig.advanceTime(40_000);
        for (int i = 0; i < streams; i++) {
            assertThat(marks(rig, "s/_MARKa" + i + "/0.#epoch.0")).hasSize(1);
        }
        assertThat(rig.rows(WriterRow.class)).isEmpty();
    }

    @Test
    @Tag("scaled")
    void recoversFromCrashAtAnyStep() {
        int stride = TestTier.size(13, 1, 1);
        int points = 0;
        for (int crashAt = 1; ; crashAt += stride) {
            StreamsHarness rig = new StreamsHarness(0, EACH_SECOND);
            rig.crashAt = crashAt;
            runScenario(rig, "crash at step " + crashAt);
            if (rig.steps < crashAt) {
                break;
            }
            points += stride;
        }
        assertThat(points).isGreaterThan(50);
    }

    @Test
    @Seeded
    void toleratesRandomFaultsAndCrashes() {
        Seeds.run(4, 100, seed -> {
            StreamsHarness rig = new StreamsHarness(seed, EACH_SECOND);
            rig.faultRate = 0.2;
            rig.crashChance = seed % 3 == 0 ? 0 : 0.01;
            rig.snapshotEvery = seed % 2 == 0 ? 50 : 0;
            runScenario(rig, "seed " + seed);
        });
    }

    /**
     * Verifies that, despite faults, each watermark is written exactly once and the last one has the final position.
     */
    private static void runScenario(StreamsHarness rig, String name) {
        prepare(rig, 2, 2_000);
        for (int i = 1; i <= 4; i++) {
            note(rig, "v", 100L * i, cut(0, 5L * i, 1, 7L * i));
            note(rig, "w", 100L * i + 1, cut(0, 6L * i));
            awaitMark(rig, 100L * i, name);
            if (i == 2) {
                rig.execute(new StreamCommand.UpdateStream(S, fixed(3)));
            }
        }
        note(rig, "w", 900, cut(id(4, 1), 6));
        awaitMark(rig, 900, name);

        List<DecodedWatermark> marks = marks(rig, MARKS);
        for (int i = 1; i < marks.size(); i++) {
            assertThat(marks.get(i).lower())
                    .as(name)
                    .isGreaterThan(marks.get(i - 1).lower());
        }
        DecodedWatermark last = marks.get(marks.size() - 1);
        assertThat(last.position()).as(name).isEqualTo(cut(id(2, 1), 0, id(3, 1), 0, id(4, 1), 6));
        assertThat(revisionMark(rig, MARKS))
                .as(name)
                .isEqualTo(marks.get(marks.size() - 2).offset());
        assertThat(rig.rows(MarkRow.class)).as(name).hasSize(1);
        rig.execute(new StreamCommand.SealStream(S));
        rig.execute(new StreamCommand.DeleteStream(S));
        assertThat(rig.rows(MarkRow.class)).as(name).isEmpty();
    }

    private static void awaitMark(StreamsHarness rig, long lower, String name) {
        for (int steps = 0; !isDone(rig, lower); steps++) {
            assertThat(steps).as("%s: %d", name, lower).isLessThan(100_000);
            rig.step();
        }
    }

    private static boolean isDone(StreamsHarness rig, long lower) {
        return rig.rows(MarkRow.class).stream()
                .anyMatch(row -> row.next() == null
                        && row.last() != null
                        && row.last().watermark().lower() >= lower);
    }
}
