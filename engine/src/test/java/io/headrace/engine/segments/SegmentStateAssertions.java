/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.tables.Table;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableEntry;
import io.headrace.engine.tables.TableReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Assertions on the state produced by the records in {@link RecordFormatTest} and the snapshots in
 * {@link SnapshotFormatTest}.
 */
final class SegmentStateAssertions {
    private static final long NO_VALUE = SegmentCommand.NO_VALUE;

    private SegmentStateAssertions() {}

    static ByteBuf text(String text) {
        return Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII);
    }

    /** Replays encoded records into a new state, placing record n in frame 10 + n at position 100 * n. */
    static SegmentsState replay(String... bytes) {
        SegmentsState state = new SegmentsState(1);
        int n = 0;
        for (String line : String.join("", bytes).lines().toList()) {
            int space = line.indexOf(' ');
            ByteBuf body = Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(line.substring(space + 1)));
            state.apply(Integer.parseInt(line.substring(0, space)), body, 10 + n, 100 * n);
            n++;
        }
        return state;
    }

    static void checkSegments(SegmentsState state) {
        assertThat(state.count()).isEqualTo(2);
        assertThat(state.nextId()).isEqualTo(5);
        checkBytes(state);
    }

    private static void checkBytes(SegmentsState state) {
        assertThat(state.bytes()).isEqualTo(4);
        assertThat(state.oldestFrame()).isEqualTo(13);
        Segment segment = state.find("s/t/0");
        assertThat(segment).isNotNull();
        if (segment == null) {
            return;
        }
        assertThat(segment.id).isEqualTo(1);
        assertThat(segment.isTransient).isFalse();
        assertThat(segment.sealed).isTrue();
        assertThat(segment.createdMillis).isEqualTo(1000);
        assertThat(segment.lastModifiedMillis).isEqualTo(1011);
        assertThat(segment.rolloverBytes).isEqualTo(4096);
        assertThat(segment.scaleType).isEqualTo(1);
        assertThat(segment.targetRate).isEqualTo(500);
        assertThat(segment.startOffset).isEqualTo(4);
        assertThat(segment.length).isEqualTo(8);
        assertThat(segment.eventCount).isEqualTo(3);
        assertThat(segment.times.millisOf(4)).isEqualTo(1000);
        assertThat(segment.times.offsetAt(2000, 8)).isEqualTo(8);
        assertThat(segment.attribute(0x1112L, 0x2122L)).isEqualTo(9);
        assertThat(segment.attribute(5, 6)).isEqualTo(-3);
        assertThat(segment.attribute(5, 7)).isEqualTo(NO_VALUE);
        assertThat(segment.attribute(7, 8))
                .as("writer attributes are not merged")
                .isEqualTo(NO_VALUE);
        ExtentList extents = segment.extents;
        assertThat(extents).isNotNull();
        if (extents == null) {
            return;
        }
        List<List<Long>> found = new ArrayList<>();
        for (int i = 0; i < extents.count(); i++) {
            found.add(List.of(extents.offset(i), extents.frame(i), (long) extents.position(i)));
        }
        assertThat(found).containsExactly(List.of(3L, 13L, 345L), List.of(5L, 14L, 445L));
        Segment other = state.find("t");
        assertThat(other != null && other.isTransient && other.id == 4 && other.length == 0)
                .isTrue();
    }

    static void checkWithTables(SegmentsState state) {
        checkBytes(state);
        assertThat(state.count()).isEqualTo(4);
        assertThat(state.nextId()).isEqualTo(7);
        Segment fixed = state.find("s/t_kvtable/0");
        assertThat(fixed).isNotNull();
        if (fixed == null || fixed.table == null) {
            throw new AssertionError("table not found");
        }
        assertThat(fixed.sealed).isTrue();
        assertThat(fixed.rolloverBytes).isEqualTo(77);
        assertThat(fixed.lastModifiedMillis).isEqualTo(1020);
        assertThat(execute(fixed.table, new TableCommand.GetInfo())).isEqualTo(new TableReply.Info(63, 2, 3));
        assertThat(execute(fixed.table, new TableCommand.Get(List.of(text("abd"), text("abe")))))
                .isEqualTo(new TableReply.Entries(List.of(
                        new TableEntry(text("abd"), 42, text("f")), new TableEntry(text("abe"), -1, text("")))));
        Segment hashed = state.find("_system/_tables/a");
        if (hashed == null || hashed.table == null) {
            throw new AssertionError("table not found");
        }
        assertThat(execute(hashed.table, new TableCommand.GetInfo())).isEqualTo(new TableReply.Info(96, 2, 0));
        assertThat(execute(hashed.table, new TableCommand.ReadChanges(0, 10)))
                .isEqualTo(new TableReply.Changes(
                        List.of(new TableEntry(text("x"), 19, text("234")), new TableEntry(text("yy"), 40, text("5"))),
                        true,
                        96));
    }

    private static TableReply execute(Table table, TableCommand command) {
        return table.execute(command, 0, record -> {});
    }

    static void checkCalls(SegmentsState state) {
        List<String> marks = new ArrayList<>();
        state.calls()
                .forEach((slot, caller, owner, progress) ->
                        marks.add(slot + " " + caller + " " + owner + " " + progress.issued() + progress.open()));
        assertThat(marks).containsExactly("7 1 1 600[1, 599]", "7 2 4 1[]", "1000 2 3 400[]");
    }

    static void checkChunks(SegmentsState state) {
        ChunkCatalog chunks = state.chunks();
        assertThat(chunks.storage()).isEqualTo("id-\u00e9");
        assertThat(chunks.tag()).isEqualTo(0x1234);
        assertThat(chunks.next()).isEqualTo(14);
        assertThat(chunks.count()).isEqualTo(4);
        assertThat(chunks.growing()).isEmpty();
        assertThat(describe(chunks.find(11))).isEqualTo("11 of 3: 105 bytes");
        assertThat(chunks.rows().unused(0, 10).stream().map(SegmentStateAssertions::describe))
                .containsExactly("9 of 2: 105 bytes", "12 of 3: 0 bytes");
        assertThat(chunks.joins()).hasSize(1);
        ChunkJoin join = chunks.joins().iterator().next();
        assertThat(join.number + " of " + join.epoch + " for " + join.segment + " from " + join.sources)
                .isEqualTo("13 of 3 for 1 from [Source[chunk=11, length=105]]");
        assertThat(state.logBytes()).isZero();
        assertThat(state.oldestFrame()).isEqualTo(Long.MAX_VALUE);
        Segment segment = state.find("s/t/0");
        if (segment == null || segment.extents == null) {
            throw new AssertionError("segment has no data");
        }
        assertThat(segment.extents.count()).isEqualTo(1);
        assertThat(segment.extents.offset(0)).isEqualTo(3);
        assertThat(segment.extents.isInChunk(0)).isTrue();
        assertThat(segment.extents.chunk(0)).isEqualTo(11);
        assertThat(segment.extents.chunkOffset(0)).isEqualTo(100);
    }

    static String describe(@Nullable Chunk chunk) {
        return chunk == null ? "none" : chunk.number + " of " + chunk.epoch + ": " + chunk.length + " bytes";
    }
}
