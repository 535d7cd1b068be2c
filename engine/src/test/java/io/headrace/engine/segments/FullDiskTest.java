/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.PartitionBudgets;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableEntry;
import io.headrace.engine.tables.TableKey;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the handling of dirty rows when the local disk is full or slow. */
class FullDiskTest {
    private static final ByteBuf VALUE = Unpooled.wrappedBuffer(new byte[1_000_000]);

    private static final PartitionOptions OPTIONS = new PartitionOptions(
            4, 8 << 20, PartitionBudgets.UNLIMITED, 2 << 20, Long.MAX_VALUE, Long.MAX_VALUE, 1 << 20, 1_000_000, false);

    private static SegmentsTestRig.ReplyCaptor put(SegmentsTestRig rig, int number) {
        SegmentsTestRig.ReplyCaptor result = new SegmentsTestRig.ReplyCaptor();
        rig.partition.submit(
                new SegmentCommand.TableOperation(
                        "s/t",
                        new TableCommand.Put(
                                List.of(new TableEntry(
                                        Unpooled.buffer(4).writeInt(number), TableKey.ANY_VERSION, VALUE)),
                                TableCommand.ANY_LENGTH)),
                result);
        rig.run();
        return result;
    }

    /** Submits more updates than the partition may buffer while the disk is stalled. */
    private static List<SegmentsTestRig.ReplyCaptor> overload(SegmentsTestRig rig, Queue<Runnable> disk) {
        rig.get(new SegmentCommand.CreateTable("s/t", 4, 0));
        rig.log.slowDisk = disk;
        List<SegmentsTestRig.ReplyCaptor> puts = new ArrayList<>();
        for (int i = 0; i < 80; i++) {
            puts.add(put(rig, i));
            rig.tick();
        }
        assertThat(rig.lost).isNull();
        return puts;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    void throttlesTableWritesButNotAppends(boolean keysAreReadFromDisk) {
        try (SegmentsTestRig rig = new SegmentsTestRig(OPTIONS)) {
            rig.log.rowCacheDisabled = keysAreReadFromDisk;
            rig.handOver();
            Queue<Runnable> disk = new ArrayDeque<>();
            List<SegmentsTestRig.ReplyCaptor> puts = overload(rig, disk);
            rig.open("s/bytes");
            assertThat(rig.append("s/bytes", 1, "x")).isInstanceOf(SegmentReply.Appended.class);
            while (puts.stream().anyMatch(SegmentsTestRig.ReplyCaptor::isPending)) {
                assertThat(rig.machine.rows().changedBytes()).isLessThan(4 << 20);
                assertThat(puts.stream().map(SegmentsTestRig.ReplyCaptor::isPending))
                        .isSorted();
                disk.remove().run();
                rig.run();
                rig.tick();
            }
            assertThat(puts).allSatisfy(put -> assertThat(put.lost).isNull());
            SegmentReply info = rig.get(new SegmentCommand.TableOperation("s/t", new TableCommand.GetInfo()));
            assertThat(info.toString()).contains("entries=" + puts.size());
        }
    }

    @Test
    void failsPartitionWhenDiskStalls() {
        try (SegmentsTestRig rig = new SegmentsTestRig(OPTIONS)) {
            List<SegmentsTestRig.ReplyCaptor> puts = overload(rig, new ArrayDeque<>());
            rig.now += 60_000;
            rig.tick();
            assertThat(rig.lost).hasMessageContaining("local disk is too slow");
            assertThat(puts).noneMatch(SegmentsTestRig.ReplyCaptor::isPending);
        }
    }

    @Test
    void failsPartitionBeforeDirtyRowsExhaustHeap() {
        try (SegmentsTestRig rig = new SegmentsTestRig(OPTIONS)) {
            rig.get(new SegmentCommand.CreateTable("s/t", 4, 0));
            rig.log.diskFull = true;
            int puts = 0;
            while (rig.lost == null && puts < 200) {
                put(rig, puts++);
                rig.partition.tick();
                rig.run();
            }
            assertThat(puts).isBetween(64, 72);
            assertThat(rig.lost).hasMessageContaining("local disk is failing").hasMessageContaining("no space");
            rig.log.diskFull = false;
            rig.lost = null;
            rig.crash();
            SegmentReply info = rig.get(new SegmentCommand.TableOperation("s/t", new TableCommand.GetInfo()));
            assertThat(info.toString()).contains("entries=" + puts);
        }
    }
}
