/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static io.headrace.engine.segments.RecordFormatTest.CALL_RECORD_BYTES;
import static io.headrace.engine.segments.RecordFormatTest.RECORD_BYTES;
import static io.headrace.engine.segments.RecordFormatTest.TABLE_RECORD_BYTES;
import static io.headrace.engine.segments.RecordFormatTest.TIER_RECORD_BYTES;
import static io.headrace.engine.segments.SegmentStateAssertions.checkCalls;
import static io.headrace.engine.segments.SegmentStateAssertions.checkChunks;
import static io.headrace.engine.segments.SegmentStateAssertions.describe;
import static io.headrace.engine.segments.SegmentStateAssertions.replay;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.LogException;
import io.headrace.engine.state.HeapBase;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Pins the snapshot and row encodings. Changing these bytes requires a new format version. */
class SnapshotFormatTest {
    private static final String SNAPSHOT_BYTES = """
            03 07 05 69642dc3a9 0000000000001234 0e
            04 00
            01 0d 03 01 01 0b 69
            04 04 00
            00
            03 07 01 01 d804 02 d704 01 07 02 04 01 00 e807 02 03 9003 00
            00 00
            """;

    /** Map, key and value of the mark and name index rows. */
    private static final String NAME_ROWS = """
            8000000000000000 0000000000000004 04
            0 5f73797374656d2f5f7461626c65732f61 0000000000000006
            0 732f742f30 0000000000000001
            0 732f745f6b767461626c652f30 0000000000000005
            0 74 0000000000000004
            """;

    /** Map, key and value of the segment rows. */
    private static final String ROWS = """
            1 0000000000000001 010005732f742f300101e8078020d00f16040403020000000000""" + """
            00000500000000000000060500000000000011120000000000002122""" + """
            1201010501166401000100
            1 0000000000000004 0100017402000000e40f00000000000000
            1 0000000000000005 01000d732f745f6b767461626c652f300500004de80f100000000000033f0200
            1 0000000000000006 0100115f73797374656d2f5f7461626c65732f6104000000ea0f0c000000000000600200
            """;

    /** Map, key and value of the chunk rows. */
    private static final String CHUNK_ROWS = """
            7ffffffffffffffe 0000000000000009 010269
            7ffffffffffffffe 000000000000000b 010369
            7ffffffffffffffe 000000000000000c 010300
            7fffffffffffffff 0000000000000009\s
            7fffffffffffffff 000000000000000c\s
            """;

    private static ByteBuf bytes(String snapshot) {
        return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(snapshot.replaceAll("\\s", "")));
    }

    @Test
    void encodesSnapshotAndRows() {
        SegmentsState state = replay(RECORD_BYTES, TABLE_RECORD_BYTES, CALL_RECORD_BYTES, TIER_RECORD_BYTES);
        state.dirtySegments().writeAll();
        ByteBuf out = Unpooled.buffer();
        SegmentsSnapshotFormat.write(state, out);
        assertThat(ByteBufUtil.hexDump(out)).isEqualTo(SNAPSHOT_BYTES.replaceAll("\\s", ""));
        assertThat(rows(state))
                .containsExactlyElementsOf(
                        (NAME_ROWS + ROWS + CHUNK_ROWS).lines().toList());
    }

    /** Returns the map, key and value of all rows except table entries. */
    private static List<String> rows(SegmentsState state) {
        List<String> rows = new ArrayList<>();
        state.rowStore()
                .layers()
                .forEach(layer -> layer.forEach((map, key, value) -> {
                    if ((map < 2 || map >= ChunkRows.COMPLETE) && value != null) {
                        rows.add(Long.toHexString(map) + " " + ByteBufUtil.hexDump(key) + " "
                                + ByteBufUtil.hexDump(value));
                    }
                }));
        return rows;
    }

    @Test
    void decodesSnapshotAndRows() {
        SegmentsState state = new SegmentsState(1);
        HeapBase base = new HeapBase();
        for (String row : (NAME_ROWS + ROWS + CHUNK_ROWS).lines().toList()) {
            String[] parts = row.split(" ", -1);
            base.put(
                    Long.parseUnsignedLong(parts[0], 16),
                    ByteBufUtil.decodeHexDump(parts[1]),
                    ByteBufUtil.decodeHexDump(parts[2]));
        }
        state.rowStore().attach(base);
        SegmentsSnapshotFormat.read(bytes(SNAPSHOT_BYTES), state);
        checkChunks(state);
        checkCalls(state);
        assertThat(state.count()).isEqualTo(4);
        assertThat(state.nextId()).isEqualTo(7);
        assertThat(state.bytes()).isEqualTo(4);
        assertThat(state.rows().nextMarked(1, SegmentRows.TRANSIENT)).isEqualTo(new SegmentRows.ScanResult(4, 5));
    }

    @Test
    void decodesFrameUsage() {
        SegmentsState state = new SegmentsState(1);
        SegmentsSnapshotFormat.read(
                bytes("02 03 00 0000000000000000 01 00 00 00 01 b008 b008 02 0a 02 ff01 01 00 00 00"), state);
        assertThat(state.logBytes()).isEqualTo(0x430);
        List<String> frames = new ArrayList<>();
        state.frames().forEach((frame, extents) -> frames.add(frame + " " + extents));
        assertThat(frames).containsExactly("10 2", "265 1");
        assertThat(state.frames().extents()).isEqualTo(3);
    }

    @Test
    void storesAttributesInRowsAboveInlineLimit() {
        SegmentsState state = replay(RECORD_BYTES);
        Segment segment = state.find("s/t/0");
        if (segment == null) {
            throw new AssertionError("segment not found");
        }
        for (int i = 0; i < SegmentAttributes.MAX_INLINE; i++) {
            segment.attributes.put(6, i, i, state.rowStore());
        }
        state.dirtySegments().add(segment);
        state.dirtySegments().writeAll();
        assertThat(rows(state))
                .contains(
                        "8000000000000001 00000000000000050000000000000006 fffffffffffffffd",
                        "8000000000000001 00000000000000060000000000000003 0000000000000003",
                        "1 0000000000000001 010005732f742f300901e8078020d00f1604040300020102001ad902030002bd0301000100");
    }

    @Test
    void includesGrowingChunks() {
        SegmentsState state =
                replay(RECORD_BYTES, TIER_RECORD_BYTES.lines().limit(3).collect(joining("\n")));
        assertThat(state.chunks().growing().stream().map(SegmentStateAssertions::describe))
                .containsExactly("9 of 2: 105 bytes");
        ByteBuf out = Unpooled.buffer();
        state.dirtySegments().writeAll();
        SegmentsSnapshotFormat.write(state, out);
        SegmentsState restored = new SegmentsState(1);
        SegmentsSnapshotFormat.read(out, restored);
        Chunk chunk = restored.chunks().growing(9);
        assertThat(describe(chunk)).isEqualTo("9 of 2: 105 bytes");
        assertThat(chunk == null ? 0 : chunk.segment).isEqualTo(1);
        assertThat(restored.chunks().count()).isEqualTo(1);
        state.chunks().markUnused(new TreeSet<>(List.of(9L)), 7);
        assertThat(state.chunks().growing()).isEmpty();
        assertThat(state.chunks().rows().isUnused(9)).isTrue();
        assertThat(state.chunks().lastUnusedFrame()).isEqualTo(7);
    }

    @Test
    void roundTripsEmptyState() {
        ByteBuf out = Unpooled.buffer();
        SegmentsSnapshotFormat.write(new SegmentsState(1), out);
        SegmentsState state = new SegmentsState(1);
        SegmentsSnapshotFormat.read(out, state);
        assertThat(state.count()).isZero();
        assertThat(state.nextId()).isEqualTo(1);
        assertThat(state.oldestFrame()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void rejectsTruncatedSnapshotAndTrailingBytes() {
        ByteBuf whole = bytes(SNAPSHOT_BYTES);
        for (int length = 0; length < whole.readableBytes(); length++) {
            ByteBuf truncated = whole.slice(0, length);
            assertThatThrownBy(() -> SegmentsSnapshotFormat.read(truncated, new SegmentsState(1)))
                    .isInstanceOf(RuntimeException.class);
        }
        ByteBuf longer = Unpooled.wrappedBuffer(whole, Unpooled.wrappedBuffer(new byte[1]));
        assertThatThrownBy(() -> SegmentsSnapshotFormat.read(longer, new SegmentsState(1)))
                .isInstanceOf(LogException.class);
    }

    @Test
    void rejectsUnknownVersion() {
        ByteBuf unknown = bytes(SNAPSHOT_BYTES).setByte(0, 5);
        assertThatThrownBy(() -> SegmentsSnapshotFormat.read(unknown, new SegmentsState(1)))
                .isInstanceOf(LogException.class)
                .hasMessageContaining("unsupported version 5, expected 4: the data has a newer format");
    }

    @Test
    void storesChecksumStartAndDamagedRanges() {
        String vector = "03 01 00 0000000000000000 01 00 00 00 00 00 00 00 00 01 01 03 0173 0a 14 1e 01 0178";
        SegmentsState state = new SegmentsState(1);
        SegmentsSnapshotFormat.read(bytes(vector), state);
        assertThat(state.chunks().firstWithChecksums()).isEqualTo(1);
        assertThat(state.damage().all()).containsExactly(new DamagedRange(3, "s", 10, 20, 30, true, "x"));
        ByteBuf out = Unpooled.buffer();
        SegmentsSnapshotFormat.write(state, out);
        assertThat(out).isEqualTo(bytes(vector));
    }

    @Test
    void rejectsPartitionThatHadChunksWithoutChecksums() {
        ByteBuf upgraded = bytes("02 01 00 0000000000000000 01 00 00 00 00 00 00 00 00 09 00");
        for (ByteBuf snapshot : List.of(bytes(SNAPSHOT_BYTES).setByte(0, 1), upgraded)) {
            assertThatThrownBy(() -> SegmentsSnapshotFormat.read(snapshot, new SegmentsState(1)))
                    .hasMessageContainingAll("before 0.3.0", "headrace mirror");
        }
    }

    @Test
    void storesInlineTotals() {
        String vector = "04 8280808020 64 01 00 0000000000000000 01 00 00 00 00 00 00 00 00 01 00";
        SegmentsState state = new SegmentsState(1);
        SegmentsSnapshotFormat.read(bytes(vector), state);
        assertThat(state.inline().next()).isEqualTo((1L << 33) + 2);
        assertThat(state.inline().bytes()).isEqualTo(100);
        ByteBuf written = Unpooled.buffer();
        SegmentsSnapshotFormat.write(state, written);
        assertThat(written).isEqualTo(bytes(vector));
    }
}
