/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static io.headrace.engine.segments.SegmentsTestRig.CONNECTION;
import static io.headrace.engine.segments.SegmentsTestRig.WRITER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.headrace.codecs.name.SegmentName;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SegmentLoadReportingTest {
    private static final String A = "s/a/0.#epoch.0";
    private static final String B = "s/b/0.#epoch.0";
    private static final String TRANSACTION = SegmentName.transactionSegment(A, new UUID(1, 1));
    private static final long MINUTE = 60_000;

    private final SegmentsTestRig rig = new SegmentsTestRig();
    private long eventNumber;

    @AfterEach
    void tearDown() {
        rig.close();
    }

    private void open(String segment, int scaleType) {
        rig.get(new SegmentCommand.Create(segment, scaleType, 10, 0));
        rig.setUp(segment);
    }

    private void append(String segment, int events, int bytes) {
        SegmentReply reply = rig.get(new SegmentCommand.Append(
                segment,
                WRITER,
                CONNECTION,
                ++eventNumber,
                events,
                SegmentCommand.UNCONDITIONAL,
                Unpooled.wrappedBuffer(new byte[bytes])));
        assertThat(reply).isInstanceOf(SegmentReply.Appended.class);
    }

    /** Advances the clock, appending once per second. */
    private void write(String segment, long millis, int events, int bytes) {
        for (long left = millis; left > 0; left -= 1_000) {
            append(segment, events, bytes);
            rig.now += 1_000;
            rig.tick();
        }
    }

    private void advanceTime(long millis) {
        for (long left = millis; left > 0; left -= 10_000) {
            rig.now += 10_000;
            rig.tick();
        }
    }

    private SegmentsTestRig.Report lastReport() {
        assertThat(rig.reports).isNotEmpty();
        return rig.reports.get(rig.reports.size() - 1);
    }

    @Test
    void reportsEveryTwoMinutes() {
        open(A, 2);
        write(A, 10 * MINUTE, 7, 100);
        assertThat(rig.reports).hasSize(4).allSatisfy(report -> {
            assertThat(report.segment()).isEqualTo(A);
            assertThat(report.load().scaleType()).isEqualTo(2);
            assertThat(report.load().shortRate()).isCloseTo(7, within(0.01));
            assertThat(report.load().longestRate()).isCloseTo(7, within(0.01));
            assertThat(report.load().silent()).isFalse();
        });
        assertThat(rig.reports.stream().map(report -> report.load().ageMillis()).toList())
                .containsExactly(2 * MINUTE, 4 * MINUTE, 6 * MINUTE, 8 * MINUTE);
        assertThat(lastReport().load().atMillis()).isEqualTo(1_000_000 + 8 * MINUTE);
    }

    @Test
    void measuresInUnitOfScalingPolicy() {
        open(A, 1);
        open(B, 2);
        write(A, 2 * MINUTE + 1_000, 7, 2_048);
        assertThat(lastReport().load().shortRate()).isCloseTo(2, within(0.01));
        write(B, 1_000, 7, 2_048);
        assertThat(lastReport().segment()).isEqualTo(B);
    }

    @Test
    void doesNotCountEmptyAppendsAsEvents() {
        open(A, 2);
        write(A, 3 * MINUTE, 1, 0);
        assertThat(lastReport().load().shortRate()).isZero();
    }

    @Test
    void ignoresSegmentsWithoutScalingPolicy() {
        open(A, 0);
        open(B, 7);
        write(A, 5 * MINUTE, 7, 100);
        write(B, 5 * MINUTE, 7, 100);
        advanceTime(25 * MINUTE);
        rig.crash();
        advanceTime(25 * MINUTE);
        assertThat(rig.machine.measuredSegments()).isZero();
        assertThat(rig.reports).isEmpty();
    }

    @Test
    void reportsIdleSegmentOnceAndRemovesMeter() {
        open(A, 2);
        open(B, 2);
        append(A, 1, 1);
        assertThat(rig.machine.measuredSegments()).isEqualTo(2);
        advanceTime(19 * MINUTE);
        append(A, 1, 1);
        rig.reports.clear();
        advanceTime(MINUTE);
        assertThat(lastReport().segment()).as("never written to").isEqualTo(B);
        assertThat(lastReport().load().silent()).isTrue();
        assertThat(rig.machine.measuredSegments()).isEqualTo(1);
        advanceTime(60 * MINUTE);
        assertThat(rig.reports).hasSize(2);
        assertThat(lastReport().segment()).isEqualTo(A);
        assertThat(lastReport().load().ageMillis()).isEqualTo(39 * MINUTE);
        assertThat(rig.machine.measuredSegments()).isZero();
        append(A, 1, 1);
        assertThat(rig.machine.measuredSegments()).isEqualTo(1);
        assertThat(rig.reports).hasSize(2);
    }

    @Test
    void doesNotReportSealedOrDeletedSegments() {
        open(A, 2);
        open(B, 1);
        append(A, 1, 1);
        append(B, 1, 1);
        rig.get(new SegmentCommand.Seal(A));
        rig.get(new SegmentCommand.Delete(B));
        assertThat(rig.machine.measuredSegments()).isZero();
        advanceTime(25 * MINUTE);
        rig.crash();
        advanceTime(25 * MINUTE);
        assertThat(rig.reports).isEmpty();
    }

    @Test
    void handlesSegmentChurn() {
        for (int i = 0; i < 1_000; i++) {
            open("s/many/" + i, 2);
        }
        for (int i = 0; i < 1_000; i += 3) {
            rig.get(new SegmentCommand.Delete("s/many/" + i));
        }
        assertThat(rig.machine.measuredSegments()).isEqualTo(666);
        advanceTime(21 * MINUTE);
        assertThat(rig.machine.measuredSegments()).isZero();
        assertThat(rig.reports.stream().map(SegmentsTestRig.Report::segment).distinct())
                .hasSize(666);
        assertThat(rig.reports).hasSize(666);
    }

    @Test
    void followsPolicyChanges() {
        open(A, 0);
        append(A, 1, 1);
        rig.get(new SegmentCommand.UpdatePolicy(A, 2, 10));
        write(A, 3 * MINUTE, 5, 10_240);
        assertThat(lastReport().load().shortRate()).isCloseTo(5, within(0.01));
        rig.get(new SegmentCommand.UpdatePolicy(A, 2, 20));
        assertThat(rig.machine.measuredSegments()).isEqualTo(1);
        rig.get(new SegmentCommand.UpdatePolicy(A, 1, 20));
        write(A, 2 * MINUTE + 1_000, 5, 10_240);
        assertThat(lastReport().load().scaleType()).isEqualTo(1);
        assertThat(lastReport().load().ageMillis()).isEqualTo(2 * MINUTE);
        assertThat(lastReport().load().shortRate()).isCloseTo(10, within(0.01));
        rig.get(new SegmentCommand.UpdatePolicy(A, 0, 0));
        assertThat(rig.machine.measuredSegments()).isZero();
    }

    /** A transaction's load is recorded at merge time and spread over its lifetime. */
    @Test
    void includesTransactionLoad() {
        open(A, 2);
        long start = rig.now;
        for (int i = 0; i < 6; i++) {
            open(TRANSACTION, 0);
            write(TRANSACTION, MINUTE, 8, 10);
            assertThat(rig.get(new SegmentCommand.MergeBatch(A, List.of(TRANSACTION))))
                    .isInstanceOf(SegmentReply.Merged.class);
        }
        assertThat(lastReport().segment()).isEqualTo(A);
        assertThat(rig.reports).hasSize(3);
        assertThat(lastReport().load().atMillis()).isEqualTo(start + 6 * MINUTE);
        assertThat(lastReport().load().shortRate()).isCloseTo(8, within(0.01));
        assertThat(lastReport().load().longestRate()).isCloseTo(8, within(0.01));
        assertThat(rig.machine.measuredSegments()).isEqualTo(1);
    }

    /** The transaction outlasts the idle timeout of the target's meter. */
    @Test
    void includesLongTransactionLoad() {
        open(A, 1);
        advanceTime(25 * MINUTE);
        rig.reports.clear();
        open(TRANSACTION, 0);
        write(TRANSACTION, 30 * MINUTE, 8, 5_120);
        rig.get(new SegmentCommand.Merge(A, TRANSACTION, List.of()));
        assertThat(rig.reports).hasSize(1);
        assertThat(lastReport().load().ageMillis()).isEqualTo(30 * MINUTE);
        assertThat(lastReport().load().longRate()).isCloseTo(5, within(0.01));
    }

    /** A large event is assembled from several appends in a transient segment. */
    @Test
    void countsLargeEventOnce() {
        open(A, 2);
        for (int i = 0; i < 130; i++) {
            rig.get(new SegmentCommand.CreateTransient("s/a/0.#epoch.0#transient", CONNECTION));
            rig.setUp("s/a/0.#epoch.0#transient");
            append("s/a/0.#epoch.0#transient", 1, 1_000);
            append("s/a/0.#epoch.0#transient", 1, 1_000);
            rig.get(new SegmentCommand.Merge(A, "s/a/0.#epoch.0#transient", List.of()));
            rig.now += 1_000;
        }
        assertThat(lastReport().load().shortRate()).isCloseTo(1, within(0.01));
    }

    @Test
    void reportsOnlyAfterCommit() {
        open(A, 2);
        write(A, 2 * MINUTE, 1, 1);
        rig.log.paused = true;
        rig.execute(SegmentsTestRig.appendCommand(A, ++eventNumber, "x"));
        assertThat(rig.reports).isEmpty();
        rig.resume();
        assertThat(rig.reports).hasSize(1);
        rig.now += 2 * MINUTE;
        rig.log.paused = true;
        rig.execute(SegmentsTestRig.appendCommand(A, ++eventNumber, "x"));
        rig.crash();
        assertThat(rig.reports).hasSize(1);
    }

    /**
     * The new owner restarts measurement and reports idle segments, whether they became idle before or after the crash.
     */
    @Test
    void restartsMeasurementAfterCrash() {
        open(A, 2);
        open(B, 2);
        write(A, 9 * MINUTE, 1, 1);
        rig.crash();
        rig.reports.clear();
        rig.setUp(A);
        assertThat(rig.machine.measuredSegments()).isZero();
        write(A, 19 * MINUTE, 1, 1);
        assertThat(rig.reports.get(0).load().ageMillis()).isEqualTo(2 * MINUTE);
        assertThat(rig.reports).allMatch(report -> report.segment().equals(A));
        // The scan reaches the second segment in its second tick.
        write(A, MINUTE + 1_000, 1, 1);
        assertThat(rig.reports).filteredOn(report -> report.segment().equals(B)).hasSize(1);
        SegmentLoad idleLoad = rig.reports.stream()
                .filter(report -> report.segment().equals(B))
                .findFirst()
                .orElseThrow()
                .load();
        assertThat(idleLoad).isEqualTo(SegmentLoad.idle(2, 20 * MINUTE + 1_000, idleLoad.atMillis()));
        write(A, 5 * MINUTE, 1, 1);
        assertThat(rig.reports).filteredOn(report -> report.segment().equals(B)).hasSize(1);
    }

    @Test
    void reportsFirstWriteOfEachIntervalWithoutScalingPolicy() {
        List<String> written = new ArrayList<>();
        rig.machine.setWriteListener(MINUTE, written::add);
        open(A, 0);
        write(A, 90_000, 1, 10);
        advanceTime(10 * MINUTE);
        assertThat(written).containsExactly(A, A);

        append(A, 1, 10);
        assertThat(written).hasSize(3);
    }

    @Test
    void limitsMetersWithoutMissingBusyOrIdleSegments() {
        open(A, 2);
        int count = 2 * SegmentLoadTracker.MIN_CAPACITY;
        for (int i = 0; i < count; i++) {
            open("s/many/" + i, 2);
            rig.now += 100;
            append(A, 1, 1);
        }
        assertThat(rig.machine.measuredSegments()).isEqualTo(SegmentLoadTracker.MIN_CAPACITY);
        assertThat(lastReport().load().atMillis()).isEqualTo(1_000_000 + 2 * MINUTE);

        advanceTime(1_000 * MINUTE);

        assertThat(rig.reports.stream()
                        .filter(report -> report.load().silent())
                        .map(SegmentsTestRig.Report::segment)
                        .distinct())
                .hasSize(count + 1);
    }

    @Test
    void reportsOneInheritedSegmentPerTick() {
        for (int i = 0; i < 100; i++) {
            open("s/many/" + i, 2);
        }
        rig.crash();
        rig.now += 20 * MINUTE;
        for (int i = 1; i <= 100; i++) {
            rig.tick();
            assertThat(rig.reports).hasSize(i);
        }
    }
}
