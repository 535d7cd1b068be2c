/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.flink.source.SegmentLedgerSimulation.FailureMode;
import io.headrace.flink.source.SegmentLedgerSimulation.Outcome;
import io.headrace.flink.source.SegmentLedgerSimulation.Rule;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs random schedules of scaling, checkpoints and failures. Events must be read exactly once and in order if and only
 * if all rules are enabled.
 */
final class SegmentLedgerTest {
    private static final int RUNS = 1500;

    @ParameterizedTest
    @EnumSource
    @Seeded
    void readsExactlyOnceInOrder(FailureMode failures) {
        Seeds.run(
                100,
                RUNS,
                seed -> assertThat(new SegmentLedgerSimulation(seed, failures, Set.of()).run())
                        .isEqualTo(Outcome.CORRECT));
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
                seed -> assertThat(new SegmentLedgerSimulation(seed, failures, Set.of(disabled)).run())
                        .isEqualTo(Outcome.CORRECT));
    }

    @Test
    void groupsAdjacentSegmentsAndBalancesLoad() {
        SegmentLedger ledger = new SegmentLedger();
        ledger.addInitialSegments(IntStream.range(0, 10)
                .mapToObj(i -> new SegmentSplit("s/a/" + i + ".#epoch.0", i / 10.0, 0, Long.MAX_VALUE, false))
                .toList());
        ledger.register(0, Set.of());
        assertThat(ledger.assign(4, 0, 0).get(0)).extracting(SegmentSplit::low).containsExactly(0.0, 0.1, 0.2);
        ledger.register(1, Set.of());
        ledger.register(2, Set.of());
        ledger.register(3, Set.of());
        var rest = ledger.assign(4, 0, 0);
        assertThat(rest.keySet()).containsExactly(1, 2, 3);
        assertThat(rest.get(1)).extracting(SegmentSplit::low).containsExactly(0.3, 0.4, 0.5);
    }

    private static SegmentSplit split(int number) {
        return new SegmentSplit("s/a/" + number + ".#epoch.0", number / 10.0, 0, Long.MAX_VALUE, false);
    }

    @Test
    void assignsMergedSegmentToReaderThatHoldsWatermark() {
        SegmentLedger ledger = new SegmentLedger();
        String first = split(0).splitId();
        String last = split(1).splitId();
        var merged = List.of(new SegmentLedger.SuccessorSplit(split(2), List.of(first, last)));
        ledger.addInitialSegments(List.of(split(0), split(1)));
        ledger.register(0, Set.of());
        ledger.register(1, Set.of());
        ledger.assign(2, 0, 0);

        ledger.finish(0, first, 1);
        assertThat(ledger.tryReleaseWatermark(first)).isFalse();
        ledger.setSuccessors(first, merged);
        assertThat(ledger.tryReleaseWatermark(first)).isTrue();
        ledger.finish(1, last, 1);
        ledger.setSuccessors(last, merged);
        assertThat(ledger.tryReleaseWatermark(last)).isFalse();

        assertThat(ledger.assign(2, 0, 0)).isEqualTo(Map.of(1, List.of(split(2))));
        assertThat(ledger.tryReleaseWatermark(last)).isTrue();
    }

    @Test
    void completesInitialAssignmentOnlyWithSuccessorsOfRestoredSegments() {
        SegmentLedger ledger = new SegmentLedger();
        String finished = split(0).splitId();
        ledger.restore(List.of(), 1);
        ledger.register(0, List.of(split(0).finishedAt(1), split(1)));

        ledger.assign(1, 0, 0);
        assertThat(ledger.isInitialAssignmentComplete()).isFalse();
        ledger.setSuccessors(finished, List.of(new SegmentLedger.SuccessorSplit(split(2), List.of(finished))));
        assertThat(ledger.isInitialAssignmentComplete()).isFalse();

        ledger.assign(1, 0, 0);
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
        assertThat(ledger.assign(1, 0, 0)).isEqualTo(Map.of(0, List.of(split(3), split(4))));
    }
}
