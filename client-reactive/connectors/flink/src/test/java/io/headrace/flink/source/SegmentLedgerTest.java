/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.flink.source.HandoverPolicy.KeyOrder;
import io.headrace.flink.source.SegmentLedgerSimulation.FailureMode;
import io.headrace.flink.source.SegmentLedgerSimulation.Outcome;
import io.headrace.flink.source.SegmentLedgerSimulation.Rule;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs random schedules of scaling, checkpoints and failures. Events must be read exactly once and in order if and only
 * if all rules are enabled.
 */
final class SegmentLedgerTest {
    private static final int RUNS = 1500;
    private static final long WAIT = SegmentLedger.MAX_MOVE_WAIT_MILLIS;

    @ParameterizedTest
    @EnumSource
    @Seeded
    void readsExactlyOnceInOrder(FailureMode failures) {
        Seeds.run(100, RUNS, seed -> {
            KeyOrder order = Math.floorMod(seed, 4) == 0 ? KeyOrder.BY_SUBTASK : KeyOrder.BY_CHECKPOINT;
            assertThat(new SegmentLedgerSimulation(seed, failures, order, Set.of()).run())
                    .isEqualTo(Outcome.CORRECT);
        });
    }

    @ParameterizedTest
    @EnumSource
    @Seeded
    void readsExactlyOnceWithoutKeyOrder(FailureMode failures) {
        Seeds.run(
                25,
                RUNS / 4,
                seed -> assertThat(new SegmentLedgerSimulation(seed, failures, KeyOrder.NONE, Set.of()).run())
                        .isIn(Outcome.CORRECT, Outcome.OUT_OF_ORDER));
    }

    @ParameterizedTest
    @CsvSource({
        "KEEP_FINISHED, MIXED",
        "WAIT_FOR_PREDECESSORS, GLOBAL",
        "AWAIT_READERS, REGION",
        "UNDO, REGION",
        "ACCEPT_REPORTS, GLOBAL",
        "TRACK_FINISHER, REGION",
        "WAIT_FOR_CHECKPOINT, PARTIAL"
    })
    void failsWhenAnyRuleIsDisabled(Rule disabled, FailureMode failures) {
        Seeds.assertAnyFails(
                RUNS,
                seed -> assertThat(new SegmentLedgerSimulation(seed, failures, KeyOrder.BY_CHECKPOINT, Set.of(disabled))
                                .run())
                        .isEqualTo(Outcome.CORRECT));
    }

    @Test
    @Seeded
    void keepsEventTimeAndOrderAcrossHandovers() {
        Seeds.run(100, 300, seed -> new HandoverSimulation(seed).run());
    }

    @Test
    void treatsSuccessorOfIdleSegmentAsIdleUntilItAdvances() {
        SegmentLedger ledger = reading(1, 2);
        report(ledger, 0, 10, true);
        finish(ledger, 0, List.of(1), List.of(0));
        ledger.assign(2, 0);
        String successor = split(1).splitId();

        ledger.handovers().updateWatermarks(0, Map.of(successor, new SegmentWatermark(10, false)));
        ledger.finish(0, successor, 0);
        ledger.setSuccessors(
                successor,
                List.of(
                        new SegmentLedger.SuccessorSplit(split(2), List.of(successor)),
                        new SegmentLedger.SuccessorSplit(split(3), List.of(successor))));

        assertThat(ledger.assign(2, 0)).isEqualTo(Map.of(0, List.of(split(2), split(3))));
    }

    @Test
    void groupsAdjacentSegmentsAndBalancesLoad() {
        SegmentLedger ledger = new SegmentLedger();
        ledger.addInitialSegments(IntStream.range(0, 10)
                .mapToObj(i -> new SegmentSplit("s/a/" + i + ".#epoch.0", i / 10.0, 0, Long.MAX_VALUE, false))
                .toList());
        ledger.register(0, Set.of());
        assertThat(ledger.assign(4, 0).get(0)).extracting(SegmentSplit::low).containsExactly(0.0, 0.1, 0.2);
        ledger.register(1, Set.of());
        ledger.register(2, Set.of());
        ledger.register(3, Set.of());
        var rest = ledger.assign(4, 0);
        assertThat(rest.keySet()).containsExactly(1, 2, 3);
        assertThat(rest.get(1)).extracting(SegmentSplit::low).containsExactly(0.3, 0.4, 0.5);
    }

    private static SegmentSplit split(int number) {
        return new SegmentSplit("s/a/" + number + ".#epoch.0", number / 10.0, 0, Long.MAX_VALUE, false);
    }

    /** Returns a ledger in which reader {@code i} reads segment {@code i}, if there is one. */
    private static SegmentLedger reading(int segments, int readers) {
        SegmentLedger ledger = new SegmentLedger();
        ledger.addInitialSegments(
                IntStream.range(0, segments).mapToObj(i -> split(i)).toList());
        IntStream.range(0, readers).forEach(reader -> ledger.register(reader, Set.of()));
        ledger.assign(readers, 0);
        return ledger;
    }

    private static void report(SegmentLedger ledger, int reader, long millis, boolean isIdle) {
        ledger.handovers()
                .updateWatermarks(reader, Map.of(split(reader).splitId(), new SegmentWatermark(millis, isIdle)));
    }

    private static void finish(SegmentLedger ledger, int reader, List<Integer> successors, List<Integer> predecessors) {
        List<String> names = predecessors.stream().map(i -> split(i).splitId()).toList();
        ledger.finish(reader, split(reader).splitId(), 1);
        ledger.setSuccessors(
                split(reader).splitId(),
                successors.stream()
                        .map(i -> new SegmentLedger.SuccessorSplit(split(i), names))
                        .toList());
    }

    private static Map<Integer, Long> holds(SegmentLedger ledger) {
        Map<Integer, Long> millis = new HashMap<>();
        ledger.handovers()
                .holds(false)
                .forEach((reader, hold) -> millis.put(reader, hold.segments().isEmpty() ? null : hold.millis()));
        millis.values().removeIf(Objects::isNull);
        return millis;
    }

    private static void checkpoint(SegmentLedger ledger, long id) {
        ledger.checkpoint(id);
        ledger.complete(id);
    }

    @Test
    void advancesHoldWithUnfinishedPredecessorUnlessIdle() {
        SegmentLedger ledger = reading(2, 2);
        report(ledger, 0, 10, false);
        finish(ledger, 0, List.of(2), List.of(0, 1));
        report(ledger, 1, 20, false);
        ledger.assign(2, 0);
        assertThat(holds(ledger)).isEqualTo(Map.of(0, 20L));
        assertThat(ledger.handovers().followedStreams(false)).containsExactly("s/a");

        report(ledger, 1, 30, true);
        finish(ledger, 1, List.of(2), List.of(0, 1));
        assertThat(ledger.assign(2, 0)).isEmpty();
        assertThat(holds(ledger)).isEqualTo(Map.of(0, 20L, 1, 20L));
        checkpoint(ledger, 1);
        assertThat(ledger.assign(2, 0)).isEqualTo(Map.of(0, List.of(split(2))));
        assertThat(holds(ledger)).isEmpty();
    }

    @Test
    void includesReaderOfUnfinishedIdlePredecessorInHold() {
        SegmentLedger ledger = reading(2, 2);
        report(ledger, 0, 10, false);
        finish(ledger, 0, List.of(2), List.of(0, 1));
        report(ledger, 1, 20, true);

        ledger.assign(2, 0);

        assertThat(holds(ledger)).isEqualTo(Map.of(0, 10L, 1, 10L));
    }

    @Test
    void advancesHoldWithSealedSegmentsIfPredecessorIsUndiscovered() {
        SegmentLedger ledger = reading(3, 3);
        report(ledger, 0, 10, false);
        report(ledger, 1, 20, true);
        report(ledger, 2, 15, false);
        ledger.finish(0, split(0).splitId(), 1);
        ledger.setSuccessors(
                split(0).splitId(),
                List.of(new SegmentLedger.SuccessorSplit(
                        new SegmentSplit("s/a/4.#epoch.2", 0, 0, Long.MAX_VALUE, false),
                        List.of(split(0).splitId(), "s/a/3.#epoch.1"))));
        ledger.setCurrentSegments(Map.of("s/a", Set.of("s/a/4.#epoch.2", split(2).splitId())));

        ledger.assign(3, 0);

        assertThat(holds(ledger)).isEqualTo(Map.of(0, 20L));
    }

    @Test
    void followsSlowestSegmentUntilCheckpointCoversLastEvents() {
        SegmentLedger ledger = reading(3, 3);
        finish(ledger, 0, List.of(), List.of());
        report(ledger, 1, 20, false);
        report(ledger, 2, 10, true);

        assertThat(ledger.handovers().holds(true).get(0)).isEqualTo(new WatermarkHold(Map.of(), 20, Set.of()));
        assertThat(ledger.handovers().followedStreams(true)).containsExactly("s/a");
        checkpoint(ledger, 1);
        assertThat(ledger.handovers().holds(true).values()).containsOnly(WatermarkHold.NONE);
        assertThat(ledger.handovers().followedStreams(true)).isEmpty();
    }

    @Test
    void followsSlowestSegmentAfterFlushRequestAndNeedsCheckpointWithoutOne() {
        SegmentLedger ledger = reading(2, 2);
        report(ledger, 0, 10, true);
        report(ledger, 1, 20, false);

        ledger.handovers().onFlushRequested(0);
        assertThat(ledger.handovers().holds(false).get(0).millis()).isEqualTo(20);
        assertThat(ledger.awaitingCheckpoint()).isEmpty();
        report(ledger, 1, 20, true);
        assertThat(ledger.awaitingCheckpoint()).containsExactly(split(0).splitId());

        checkpoint(ledger, 1);
        assertThat(ledger.handovers().holds(false).values()).containsOnly(WatermarkHold.NONE);
    }

    @Test
    void movesSuccessorAfterCheckpointThatFollowsReservation() {
        SegmentLedger ledger = reading(1, 2);
        report(ledger, 0, 10, false);
        finish(ledger, 0, List.of(1, 2), List.of(0));
        ledger.checkpoint(1);
        assertThat(ledger.assign(2, 0)).isEqualTo(Map.of(0, List.of(split(1))));
        assertThat(holds(ledger)).isEqualTo(Map.of(0, 10L, 1, 10L));

        ledger.complete(1);
        assertThat(ledger.assign(2, 0)).isEmpty();
        assertThat(ledger.awaitingCheckpoint()).containsExactly(split(2).splitId());
        checkpoint(ledger, 2);
        assertThat(ledger.assign(2, 0)).isEqualTo(Map.of(1, List.of(split(2))));
    }

    @Test
    void keepsSuccessorIfCheckpointIsOverdueOrReaderRunsOut() {
        for (boolean isOverdue : List.of(true, false)) {
            SegmentLedger ledger = reading(1, 2);
            finish(ledger, 0, List.of(1, 2), List.of(0));
            ledger.assign(2, 0);
            if (!isOverdue) {
                ledger.finish(0, split(1).splitId(), 1);
            }
            assertThat(ledger.assign(2, isOverdue ? WAIT : 0)).isEqualTo(Map.of(0, List.of(split(2))));
        }
    }

    @ParameterizedTest
    @CsvSource({"20, false, true", "10, true, true", "10, false, false"})
    void keepsSuccessorsIfHandoverCouldMakeEventsLate(long spareMillis, boolean isIdle, boolean mayMove) {
        SegmentLedger ledger = reading(2, 2);
        report(ledger, 1, spareMillis, false);
        finish(ledger, 1, List.of(), List.of());
        report(ledger, 0, 10, isIdle);
        finish(ledger, 0, List.of(2, 3), List.of(0));
        ledger.setPolicy(new HandoverPolicy(KeyOrder.BY_CHECKPOINT, mayMove));

        assertThat(ledger.assign(2, 0)).isEqualTo(Map.of(0, List.of(split(2), split(3))));
    }

    @Test
    void waitsIndefinitelyForCheckpointAfterMerge() {
        SegmentLedger ledger = reading(2, 2);
        finish(ledger, 0, List.of(2), List.of(0, 1));
        finish(ledger, 1, List.of(2), List.of(0, 1));

        assertThat(ledger.assign(2, 0)).isEmpty();
        assertThat(ledger.assign(2, 1_000 * WAIT)).isEmpty();
        ledger.setPolicy(new HandoverPolicy(KeyOrder.NONE, true));
        assertThat(ledger.assign(2, 1_000 * WAIT).values()).containsExactly(List.of(split(2)));
    }

    /** Returns a ledger in which reader 1 has received segment 3 after a merge of idle segments, and reader 2 is active. */
    private static SegmentLedger afterIdleMerge() {
        SegmentLedger ledger = reading(3, 3);
        report(ledger, 0, 10, true);
        report(ledger, 1, 11, true);
        report(ledger, 2, 50, false);
        finish(ledger, 0, List.of(3), List.of(0, 1));
        finish(ledger, 1, List.of(3), List.of(0, 1));
        assertThat(ledger.assign(3, 0)).isEmpty();
        assertThat(limitOfActiveReader(ledger)).isEqualTo(Long.MIN_VALUE);
        checkpoint(ledger, 1);
        assertThat(ledger.assign(3, 0)).isEqualTo(Map.of(1, List.of(split(3))));
        return ledger;
    }

    private static long limitOfActiveReader(SegmentLedger ledger) {
        return ledger.handovers().holds(true).get(2).millis();
    }

    @Test
    void holdsAllReadersUntilCheckpointCoversBacklogOfIdleMerge() {
        SegmentLedger ledger = afterIdleMerge();
        String merged = split(3).splitId();
        assertThat(ledger.handovers().unreadBacklogs()).containsExactly(merged);

        ledger.handovers().updateWatermarks(1, Map.of(merged, new SegmentWatermark(40, false)));
        assertThat(limitOfActiveReader(ledger)).isEqualTo(11);
        assertThat(ledger.awaitingCheckpoint()).containsExactly(merged);
        ledger.checkpoint(2);
        ledger.handovers().onReport(1, new WatermarkReport(Map.of(), Map.of(merged, 100L)));
        ledger.complete(2);
        assertThat(limitOfActiveReader(ledger)).isEqualTo(40);

        checkpoint(ledger, 3);
        assertThat(ledger.handovers().holds(true).values()).containsOnly(WatermarkHold.NONE);
        assertThat(ledger.awaitingCheckpoint()).isEmpty();
    }

    /** Readers that stood still would keep the reader of the backlog paused under watermark alignment. */
    @Test
    void advancesHoldForBacklogWhileAllSegmentsAreIdle() {
        SegmentLedger ledger = afterIdleMerge();

        report(ledger, 2, 50, true);

        assertThat(limitOfActiveReader(ledger)).isEqualTo(11);
    }

    @Test
    void advancesHoldForBacklogThatWaitsForIdlePredecessor() {
        SegmentLedger ledger = afterIdleMerge();
        String merged = split(3).splitId();
        report(ledger, 2, 50, true);
        ledger.handovers().updateWatermarks(1, Map.of(merged, new SegmentWatermark(40, false)));
        ledger.finish(1, merged, 100);
        ledger.setSuccessors(
                merged, List.of(new SegmentLedger.SuccessorSplit(split(4), List.of(split(2).splitId(), merged))));
        assertThat(ledger.assign(3, 0)).isEmpty();

        checkpoint(ledger, 2);

        assertThat(limitOfActiveReader(ledger)).isEqualTo(40);
    }

    /** Reader 0 would stand still until the next regular checkpoint, and under watermark alignment so would reader 1. */
    @ParameterizedTest(name = "remaining segment idle: {0}")
    @ValueSource(booleans = {true, false})
    void needsCheckpointForReaderWithoutSegmentsOnlyIfItHasNothingToFollow(boolean isIdle) {
        SegmentLedger ledger = reading(2, 2);
        report(ledger, 1, 50, isIdle);

        finish(ledger, 0, List.of(), List.of());

        assertThat(ledger.awaitingCheckpoint().isEmpty()).isEqualTo(!isIdle);
    }

    @Test
    void needsNoSecondCheckpointAfterIdleMergeWithoutBacklog() {
        SegmentLedger ledger = afterIdleMerge();

        ledger.handovers().onReport(1, new WatermarkReport(Map.of(), Map.of(split(3).splitId(), 0L)));

        assertThat(ledger.handovers().holds(true).values()).containsOnly(WatermarkHold.NONE);
    }

    @Test
    void passesHoldForUnreadBacklogToSuccessors() {
        SegmentLedger ledger = afterIdleMerge();
        String merged = split(3).splitId();

        ledger.finish(1, merged, 100);
        ledger.setSuccessors(merged, List.of(new SegmentLedger.SuccessorSplit(split(4), List.of(merged))));
        assertThat(ledger.assign(3, 0)).isEqualTo(Map.of(1, List.of(split(4))));
        checkpoint(ledger, 2);

        assertThat(ledger.handovers().unreadBacklogs()).containsExactly(split(4).splitId());
        assertThat(limitOfActiveReader(ledger)).isEqualTo(11);
    }

    /** The hold for the backlog keeps reader 1 from catching up, so Flink would ignore it while it reads the keys of reader 2. */
    @ParameterizedTest(name = "checkpoints since the end of the hold: {0}")
    @CsvSource({"0, 2", "1, 1"})
    void avoidsReaderThatResumedDuringBacklogHoldUntilItHasCaughtUp(int checkpoints, int expectedReader) {
        SegmentLedger ledger = afterIdleMerge();
        String merged = split(3).splitId();
        ledger.handovers()
                .onReport(1, new WatermarkReport(Map.of(merged, new SegmentWatermark(60, false)), Map.of(merged, 1L)));
        checkpoint(ledger, 2);
        finish(ledger, 2, List.of(4), List.of(2, 3));
        checkpoint(ledger, 3);
        assertThat(ledger.handovers().holds(true).get(0)).isEqualTo(WatermarkHold.NONE);
        IntStream.range(0, checkpoints).forEach(i -> checkpoint(ledger, 4 + i));

        ledger.finish(1, merged, 1);
        ledger.setSuccessors(
                merged, List.of(new SegmentLedger.SuccessorSplit(split(4), List.of(split(2).splitId(), merged))));
        Map<Integer, List<SegmentSplit>> assigned = new HashMap<>(ledger.assign(3, 0));
        checkpoint(ledger, 5);
        assigned.putAll(ledger.assign(3, 0));

        assertThat(assigned).isEqualTo(Map.of(expectedReader, List.of(split(4))));
    }

    @Test
    void raisesReservedReaderToItsHoldDespiteBacklog() {
        SegmentLedger ledger = afterIdleMerge();
        finish(ledger, 2, List.of(4, 5), List.of(2));

        assertThat(ledger.assign(3, 0)).isEqualTo(Map.of(2, List.of(split(4))));

        assertThat(holds(ledger)).isEqualTo(Map.of(0, 50L, 2, 11L));
    }

    @Test
    void keepsGroupWithItsReaderAndBalancesGroups() {
        SegmentLedger ledger = new SegmentLedger();
        ledger.setPolicy(new HandoverPolicy(KeyOrder.BY_SUBTASK, false));
        ledger.groups().divide("s/a", Set.of(0.1, 0.2));
        ledger.addInitialSegments(IntStream.range(0, 9).mapToObj(i -> split(i)).toList());
        IntStream.range(0, 4).forEach(reader -> ledger.register(reader, Set.of()));
        List<SegmentSplit> last = IntStream.range(2, 9).mapToObj(i -> split(i)).toList();

        assertThat(ledger.assign(4, 0)).isEqualTo(Map.of(0, List.of(split(0)), 1, List.of(split(1)), 2, last));

        ledger.reset(2, last);
        ledger.register(2, List.of());
        assertThat(ledger.assign(4, 0)).isEqualTo(Map.of(2, last));
    }

    @Test
    void forgetsWatermarksWhenReaderIsReset() {
        SegmentLedger ledger = reading(2, 2);
        report(ledger, 0, 10, false);
        finish(ledger, 0, List.of(2), List.of(0, 1));
        report(ledger, 1, 20, false);
        ledger.assign(2, 0);

        ledger.reset(1, List.of(split(1)));
        ledger.register(1, List.of());
        ledger.assign(2, 0);

        assertThat(holds(ledger)).isEqualTo(Map.of(0, Long.MIN_VALUE));
    }

    @Test
    void completesInitialAssignmentOnlyWithSuccessorsOfRestoredSegments() {
        SegmentLedger ledger = new SegmentLedger();
        String finished = split(0).splitId();
        ledger.restore(List.of(), 1);
        ledger.register(0, List.of(split(0).finishedAt(1), split(1)));

        ledger.assign(1, 0);
        assertThat(ledger.isInitialAssignmentComplete()).isFalse();
        ledger.setSuccessors(finished, List.of(new SegmentLedger.SuccessorSplit(split(2), List.of(finished))));
        assertThat(ledger.isInitialAssignmentComplete()).isFalse();

        ledger.assign(1, 0);
        assertThat(ledger.isInitialAssignmentComplete()).isTrue();
    }

    @Test
    void stopsWaitingForExpiredPredecessors() {
        SegmentLedger ledger = new SegmentLedger();
        String finished = split(0).splitId();
        String undiscovered = split(2).splitId();
        ledger.addInitialSegments(List.of(split(0).finishedAt(1), split(1).finishedAt(1)));
        ledger.register(0, Set.of());
        ledger.setSuccessors(
                finished, List.of(new SegmentLedger.SuccessorSplit(split(3), List.of(finished, undiscovered))));
        assertThat(ledger.startedSegments()).containsExactlyInAnyOrder(finished, split(1).splitId());
        assertThat(ledger.referencedSegments()).contains(undiscovered);

        ledger.replaceExpired(Set.of(finished, split(1).splitId(), undiscovered), List.of(split(3), split(4)));

        assertThat(ledger.awaitingSuccessors()).isEmpty();
        assertThat(ledger.assign(1, 0)).isEqualTo(Map.of(0, List.of(split(3), split(4))));
    }
}
