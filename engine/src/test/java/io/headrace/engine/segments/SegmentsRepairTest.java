/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.headrace.codecs.name.Slots;
import io.headrace.engine.log.Epochs;
import io.headrace.engine.segments.ExpectedSegment.Sealing;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

final class SegmentsRepairTest {
    private static final String NAME = "s/a/0.#epoch.0";

    private final SegmentsMachine machine = new SegmentsMachine(ByteBufAllocator.DEFAULT);
    private final List<String> findings = new ArrayList<>();
    private final SegmentsRepair repair =
            new SegmentsRepair(machine, Epochs.startOfNextEra(1), 0, (segment, finding) -> findings.add(finding));

    private Segment reconcile(String name, Sealing sealing, long start, long length, boolean mayReopen) {
        repair.reconcile(
                new ExpectedSegment(new SegmentCommand.Create(name, 0, 0, 0), sealing, start, length), mayReopen);
        return Objects.requireNonNull(machine.state().find(name));
    }

    @Test
    void preservesOffsetsWhenLossExceedsChunkSize() {
        long length = 5L << 30;
        Segment segment = reconcile(NAME, Sealing.SEALED, 100, length, false);
        assertThat(segment.length).isEqualTo(length);
        assertThat(segment.sealed).isTrue();
        assertThat(machine.dataBytes()).isEqualTo(length - 100);
        assertThat(machine.state().damage().all())
                .extracting(DamagedRange::from, DamagedRange::to, DamagedRange::resumeOffset)
                .containsExactly(tuple(100L, length, length));
    }

    @Test
    void reopensSegmentOnlyIfStreamWasRolledBack() {
        reconcile(NAME, Sealing.SEALED, 0, 0, false);
        assertThat(reconcile(NAME, Sealing.OPEN, 0, 0, false).sealed).isTrue();
        assertThat(reconcile(NAME, Sealing.OPEN, 0, 0, true).sealed).isFalse();
    }

    @Test
    void reportsMissingChunk() {
        Segment segment = reconcile(NAME, Sealing.OPEN, 0, 50, false);
        findings.clear();
        repair.discardLog(segment.id, chunk -> false);
        repair.finish(segment.id);
        assertThat(findings).containsExactly("offsets 0 to 50 are lost: the chunk is missing");
    }

    @Test
    void endsRecoveredDataBeforeLossesOfThisRebuildOnly() {
        Segment segment = reconcile(NAME, Sealing.OPEN, 0, 50, false);
        assertThat(repair.recoveredEnd(NAME, true)).hasValue(0);
        assertThat(repair.recoveredEnd(NAME, false)).hasValue(50);

        SegmentsRepair later = new SegmentsRepair(machine, Epochs.startOfNextEra(1), 0, (name, finding) -> {});
        later.discardLog(segment.id, chunk -> false);
        later.reserveOffsets(NAME, 80);
        assertThat(later.recoveredEnd(NAME, true)).hasValue(50);

        reconcile("s/b/0.#epoch.0", Sealing.SEALED, 0, 0, false);
        assertThat(repair.recoveredEnd("s/b/0.#epoch.0", true)).isEmpty();
    }

    @Test
    void renamesOrphanWithinSameSlot() {
        Segment orphan = reconcile(NAME, Sealing.OPEN, 0, 50, false);
        repair.renameIfOrphaned(orphan.id, name -> true);
        assertThat(Slots.of(orphan.name)).isEqualTo(Slots.of(NAME));
        assertThat(reconcile(NAME, Sealing.OPEN, 0, 0, false).length).isZero();
        assertThat(machine.dataBytes()).isEqualTo(50);
    }

    @Test
    void truncatesMarkSegmentWithGap() {
        assertThat(reconcile("s/_MARKa/0.#epoch.0", Sealing.OPEN, 0, 50, false).startOffset)
                .isEqualTo(50);
        assertThat(machine.state().damage().all()).isEmpty();
    }

    @Test
    void assignsTimestampToLostBytesOfEmptySegment() {
        Segment segment = reconcile(NAME, Sealing.SEALED, 0, 15, false);
        assertThat(segment.times.millisOf(0)).isEqualTo(segment.lastModifiedMillis);
    }
}
