/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.partition.PartitionBudgets;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.segments.tier.TierBudgets;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests partitions that compete for the budgets of a node. */
class SharedBudgetsTest {
    private static final String SEGMENT = "s/a";

    private final PartitionBudgets budgets = new PartitionBudgets(
            new NodeBudget(8 << 20), new NodeBudget(2 << 20), new NodeBudget(1_000_000), new NodeBudget(1 << 20));
    private final PartitionOptions options = new PartitionOptions(
            4, 8 << 20, budgets, 2 << 20, Long.MAX_VALUE, Long.MAX_VALUE, 1 << 20, 1_000_000, false);

    @Test
    void idlePartitionHoldsLittleMemory() {
        try (SegmentsTestRig rig = new SegmentsTestRig(options)) {
            assertThat(rig.partition.cacheBytes()).isEqualTo(16 << 10);
        }
    }

    @Test
    void checkpointsPartitionWithMostToReplay() {
        try (SegmentsTestRig large = new SegmentsTestRig(options);
                SegmentsTestRig small = new SegmentsTestRig(options)) {
            write(large, 7);
            write(small, 4);
            assertThat(budgets.replay().used()).isGreaterThan(1_100_000);
            large.tick();
            assertThat(budgets.replay().used()).isBetween(400_000L, 450_000L);
        }
        assertThat(List.of(budgets.tailCache(), budgets.readCache(), budgets.replay(), budgets.changedRows()))
                .extracting(NodeBudget::used)
                .containsOnly(0L);
    }

    @Test
    void returnsRowBudgetOfRecovery() {
        try (SegmentsTestRig rig = new SegmentsTestRig(options)) {
            write(rig, 1);
            rig.handOver();
            rig.get(new SegmentCommand.Delete(SEGMENT));
            rig.crash();
        }
        assertThat(budgets.changedRows().used()).isZero();
    }

    @Test
    void flushesAndReadsWhileOthersHoldAllBudgets(@TempDir Path directory) {
        NodeBudget exhausted = new NodeBudget(1);
        exhausted.newShare().setUsed(1);
        TierBudgets tier = new TierBudgets(exhausted, exhausted, exhausted, exhausted, exhausted);
        try (ChunkStorage storage = ChunkStorages.open(directory.toUri());
                TieredPartition partition = new TieredPartition(storage, TieredPartition.OPTIONS, tier)) {
            partition.openBoth();
            partition.appendToBoth(5);
            partition.awaitFlushed();
            partition.crash();
            partition.assertContents(TieredPartition.FIRST, 0);
            partition.assertContents(TieredPartition.SECOND, 0);
        }
        assertThat(exhausted.used()).isEqualTo(1);
    }

    private static void write(SegmentsTestRig rig, int appends) {
        rig.open(SEGMENT);
        for (int i = 1; i <= appends; i++) {
            rig.append(SEGMENT, i, "x".repeat(100_000));
        }
        rig.tick();
    }
}
