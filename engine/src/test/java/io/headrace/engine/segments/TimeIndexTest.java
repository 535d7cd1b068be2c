/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests lookups between offsets and append times, both directly and through segment commands. */
class TimeIndexTest {
    private static final long HOUR = 3_600;
    private static final long DAY = 24 * HOUR;

    private final SegmentsTestRig rig = new SegmentsTestRig();

    @AfterEach
    void tearDown() {
        rig.close();
    }

    /** Maps each second with appends to its first offset. */
    private final TreeMap<Long, Long> offsetsBySecond = new TreeMap<>();

    private TimeIndex index = new TimeIndex();
    private long length;

    private void append(long second) {
        index.add(length, 1000 * second + 17);
        offsetsBySecond.putIfAbsent(second, length);
        length += 10;
    }

    private long expectedAt(long second) {
        Map.Entry<Long, Long> first = offsetsBySecond.ceilingEntry(second);
        return first == null ? length : first.getValue();
    }

    private void assertExactAt(long second) {
        assertThat(index.offsetAt(1000 * second, length))
                .as("offset at second %d", second)
                .isEqualTo(expectedAt(second));
    }

    @Test
    void keepsFullResolutionForSmallIndex() {
        for (int i = 0; i < 120; i++) {
            append(5_000 + i * 77_777L);
        }
        offsetsBySecond.forEach((second, offset) -> {
            assertExactAt(second - 1);
            assertExactAt(second);
            assertExactAt(second + 1);
            assertThat(index.millisOf(offset)).isEqualTo(1000 * second);
            assertThat(index.millisOf(offset + 9)).isEqualTo(1000 * second);
        });
    }

    @Test
    void keepsAlignedLookupsExactAfterDownsampling() {
        long now = 500 * DAY + 7 * HOUR + 1_234;
        for (long second = 100 * DAY; second < now - 3 * HOUR; second += 500) {
            append(second);
        }
        for (long second = now - 3 * HOUR; second <= now; second++) {
            append(second);
        }
        for (long second = now - 59; second <= now + 1; second++) {
            assertExactAt(second);
        }
        for (long minute = now / 60 - 59; minute <= now / 60; minute++) {
            assertExactAt(60 * minute);
        }
        for (long hour = now / HOUR - 47; hour <= now / HOUR; hour++) {
            assertExactAt(HOUR * hour);
        }
        for (long day = now / DAY - 365; day <= now / DAY; day++) {
            assertExactAt(DAY * day);
        }
        assertThat(index.capacity()).isLessThanOrEqualTo(1_024);
    }

    /** Simulates a terabyte written over a month. */
    @Test
    void findsEventBoundaryNearEveryOffset() {
        Random random = new Random(4);
        TreeSet<Long> events = new TreeSet<>();
        for (long second = 0; second < 30 * DAY; second += 30) {
            events.add(length);
            append(second);
            length += random.nextInt(24 << 20);
        }
        long near = length / 500;
        for (int i = 0; i < 10_000; i++) {
            long offset = random.nextLong(length);
            long found = index.nextEventBoundary(offset, length);
            assertThat(found).isBetween(offset, offset + near);
            assertThat(found == length || events.contains(found)).isTrue();
        }
        assertThat(index.nextEventBoundary(0, length)).isZero();
        assertThat(index.nextEventBoundary(length, length)).isEqualTo(length);
        assertThat(index.capacity()).isLessThanOrEqualTo(2_048);
    }

    static LongStream seeds() {
        return Seeds.select(1, 3);
    }

    /** Reading from the returned offset must not miss data, and truncating at it must not delete newer data. */
    @ParameterizedTest
    @MethodSource("seeds")
    @Seeded
    void neverSkipsDataAtOrAfterRequestedTime(long seed) {
        Random random = new Random(seed);
        long second = 1_000;
        for (int i = 0; i < 20_000; i++) {
            second += random.nextInt(100) == 0 ? random.nextInt(100_000) : random.nextInt(3);
            append(second);
            if (random.nextInt(1_000) == 0) {
                index = roundTrip();
            }
        }
        TreeMap<Long, Long> secondsByOffset = new TreeMap<>();
        offsetsBySecond.forEach((at, offset) -> secondsByOffset.put(offset, at));
        for (int i = 0; i < 5_000; i++) {
            long at = random.nextLong(1_000, second + 10);
            assertThat(index.offsetAt(1000 * at, length)).isLessThanOrEqualTo(expectedAt(at));
            long offset = random.nextLong(length);
            long appendSecond = secondsByOffset.floorEntry(offset).getValue();
            assertThat(index.millisOf(offset)).isLessThanOrEqualTo(1000 * appendSecond);
        }
    }

    private TimeIndex roundTrip() {
        ByteBuf bytes = Unpooled.buffer();
        index.write(bytes);
        TimeIndex read = new TimeIndex();
        read.read(bytes);
        assertThat(bytes.isReadable()).isFalse();
        return read;
    }

    @Test
    void usesLatestTimeWhenClockMovesBackwards() {
        append(100);
        append(200);
        append(150);
        append(201);
        assertThat(index.offsetAt(200_000, length)).isEqualTo(10);
        assertThat(index.offsetAt(201_000, length)).isEqualTo(30);
    }

    private SegmentReply offsetAtTime(String segment, long second) {
        return rig.get(new SegmentCommand.GetOffsetAtTime(segment, 1000 * second + 999));
    }

    private long timeOf(String segment, long offset) {
        return ((SegmentReply.TimeOfOffset) rig.get(new SegmentCommand.GetTimeOfOffset(segment, offset))).millis();
    }

    private long eventBoundary(String segment, long offset) {
        return ((SegmentReply.EventBoundary) rig.get(new SegmentCommand.GetEventBoundary(segment, offset))).offset();
    }

    private static SegmentReply offset(long offset) {
        return new SegmentReply.OffsetAtTime(offset, false);
    }

    @Test
    void tracksSegmentAppendTimes() {
        rig.now = 1_000_400;
        rig.open("s");
        assertThat(offsetAtTime("s", 0)).isEqualTo(offset(0));
        assertThat(timeOf("s", 0)).isEqualTo(SegmentCommand.NO_VALUE);
        rig.append("s", 1, "abc");
        rig.now = 1_000_900;
        rig.append("s", 2, "de");
        rig.now = 1_002_100;
        rig.append("s", 3, "fgh");
        rig.now = 1_009_000;
        rig.handOver();
        rig.setUp("s");
        rig.append("s", 4, "ij");
        rig.crash();
        for (int second : new int[] {0, 999, 1_000}) {
            assertThat(offsetAtTime("s", second)).isEqualTo(offset(0));
        }
        assertThat(offsetAtTime("s", 1_001)).isEqualTo(offset(5));
        assertThat(offsetAtTime("s", 1_002)).isEqualTo(offset(5));
        assertThat(offsetAtTime("s", 1_003)).isEqualTo(offset(8));
        assertThat(offsetAtTime("s", 1_010)).isEqualTo(offset(10));
        assertThat(timeOf("s", 4)).isEqualTo(1_000_000);
        assertThat(timeOf("s", 5)).isEqualTo(1_002_000);
        assertThat(timeOf("s", 9)).isEqualTo(1_009_000);
        assertThat(timeOf("s", 10)).isEqualTo(SegmentCommand.NO_VALUE);
        assertThat(eventBoundary("s", 0)).isZero();
        assertThat(eventBoundary("s", 1)).isEqualTo(5);
        assertThat(eventBoundary("s", 5)).isEqualTo(5);
        assertThat(eventBoundary("s", 9)).isEqualTo(10);
        rig.get(new SegmentCommand.Truncate("s", 8));
        assertThat(eventBoundary("s", 1)).isEqualTo(8);
        assertThat(offsetAtTime("s", 0)).isEqualTo(offset(8));
        assertThat(timeOf("s", 0)).isEqualTo(1_009_000);
        rig.get(new SegmentCommand.Seal("s"));
        assertThat(offsetAtTime("s", 1_009)).isEqualTo(offset(8));
        assertThat(offsetAtTime("s", 1_010)).isEqualTo(new SegmentReply.OffsetAtTime(10, true));
    }

    /** A large append is logged as several records, and only the last one carries the time. */
    @Test
    void indexesLargeAppendAtStartOffset() {
        rig.open("s");
        rig.now = 1_005_000;
        rig.append("s", 1, "abc");
        rig.now = 1_006_000;
        rig.get(SegmentsTestRig.appendCommand("s", 2, new byte[3 << 20]));
        rig.crash();
        assertThat(offsetAtTime("s", 1_006)).isEqualTo(offset(3));
        assertThat(timeOf("s", 1 << 20)).isEqualTo(1_006_000);
    }

    @Test
    void indexesTransactionAtMergeTime() {
        rig.open("s/t/0");
        rig.append("s/t/0", 1, "abc");
        rig.open("s/t/0#transaction.1");
        rig.append("s/t/0#transaction.1", 1, "def");
        rig.now += 60_000;
        rig.get(new SegmentCommand.MergeBatch("s/t/0", List.of("s/t/0#transaction.1")));
        assertThat(offsetAtTime("s/t/0", 1_001)).isEqualTo(offset(3));
        assertThat(timeOf("s/t/0", 3)).isEqualTo(1_060_000);
    }

    @Test
    void recordsEventBoundaryEveryMebibyteWithinOneSecond() {
        TimeIndex boundaries = new TimeIndex();
        for (long offset = 0; offset < 3_000_000; offset += 100_000) {
            boundaries.add(offset, 5_000);
        }
        assertThat(boundaries.nextEventBoundary(1, 3_000_000)).isEqualTo(1_100_000);
        assertThat(boundaries.offsetAt(5_000, 3_000_000)).isZero();
    }
}
