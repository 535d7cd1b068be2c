/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.LogException;
import io.headrace.engine.state.ByteMap;
import io.headrace.engine.state.ByteScan;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.NotInMemory;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.ByteBufUtil;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that long piece lists round-trip through rows with bounded work per turn. */
class PieceRowsTest {
    private static final String NAME = "s/t/0";

    private final LayeredState state = new LayeredState();
    private final SegmentRows rows = new SegmentRows(state);
    private Segment segment = new Segment(7, NAME, false, 1000, 0);

    /** Adds one-byte pieces, each in a separate frame. */
    private void append(int count) {
        for (int i = 0; i < count; i++) {
            segment.getOrCreateExtents().add(segment.length, 10 + segment.length, 7);
            segment.length++;
            segment.logBytes++;
        }
    }

    private static List<String> pieces(Segment source) {
        List<String> found = new ArrayList<>();
        ExtentList extents = source.extents;
        for (int i = 0; extents != null && i < extents.count(); i++) {
            found.add(extents.offset(i)
                    + (extents.isInChunk(i)
                            ? " chunk " + extents.chunk(i) + " at " + extents.chunkOffset(i)
                            : " frame " + extents.frame(i) + " at " + extents.position(i)));
        }
        return found;
    }

    private int turns;

    /** Reloads the segment from its rows, as a new owner would. */
    private Segment reload() {
        SegmentRows freshRows = new SegmentRows(state);
        turns = 1;
        while (true) {
            try {
                Segment found = freshRows.read(segment.id);
                if (found == null) {
                    throw new AssertionError("segment rows not found");
                }
                return found;
            } catch (NotInMemory e) {
                turns++;
            }
        }
    }

    private List<Long> pageRows() {
        List<Long> pages = new ArrayList<>();
        try (ByteScan scan = state.map(PieceRows.mapId(segment.id)).scan(new byte[0])) {
            while (scan.next()) {
                pages.add(ByteBuffer.wrap(scan.key()).getLong());
            }
        }
        return pages;
    }

    private void checkRows() {
        Segment found = reload();
        assertThat(pieces(found)).isEqualTo(pieces(segment));
        assertThat(found.logBytes).isEqualTo(segment.logBytes);
        assertThat(pageRows()).hasSize(PieceRows.pages(segment));
        assertThat(found.pagesTo - found.pagesFrom).isEqualTo(PieceRows.pages(segment));
        assertThat(PieceRows.allPagesWritten(found)).isTrue();
    }

    static LongStream seeds() {
        return Seeds.select(1, 4);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Seeded
    void roundTripsRandomChanges(long seed) {
        Random random = new Random(seed);
        Random writeRandom = new Random(-seed);
        for (int step = 0; step < 1_500; step++) {
            change(random, step);
            maybeWriteAndReload(writeRandom);
        }
        rows.write(segment);
        checkRows();
        rows.remove(segment);
        assertThat(pageRows()).isEmpty();
    }

    /** Intermediate writes and reloads must not affect the final rows. */
    @ParameterizedTest
    @ValueSource(ints = {10, 50, 200, 400, 700, 1_000, 1_500})
    void writesDeterministicRows(int steps) {
        PieceRowsTest reference = new PieceRowsTest();
        Random random = new Random(steps);
        Random same = new Random(steps);
        Random writeRandom = new Random(-steps);
        for (int step = 0; step < steps; step++) {
            change(random, step);
            maybeWriteAndReload(writeRandom);
            reference.change(same, step);
        }
        rows.write(segment);
        reference.rows.write(reference.segment);
        assertThat(allRows()).isEqualTo(reference.allRows());
    }

    private List<String> allRows() {
        List<String> all = new ArrayList<>();
        state.layers()
                .forEach(layer -> layer.forEach((map, key, value) -> {
                    if (value != null) {
                        all.add(map + " " + ByteBufUtil.hexDump(key) + " " + ByteBufUtil.hexDump(value));
                    }
                }));
        return all;
    }

    /** Applies a random change to the segment. */
    private void change(Random random, int step) {
        ExtentList extents = segment.getOrCreateExtents();
        int count = extents.count();
        switch (random.nextInt(count > 1_500 ? 8 : 5)) {
            case 0, 1, 2 -> append(random.nextInt(200));
            case 3 -> {
                ExtentList merged = new ExtentList();
                merged.addInChunk(0, 10L * step, 0);
                merged.add(5, 10 + segment.length, 3);
                extents.addAll(merged, segment.length);
                segment.length += 9;
                segment.logBytes += 4;
            }
            case 4 -> replace(extents, random, 10 * step + 1, 20);
            case 5, 6 -> replace(extents, random, 10 * step + 1, 600);
            default -> drop(extents, extents.offset(random.nextInt(count / 2)));
        }
        if (random.nextInt(200) == 0) {
            drop(extents, segment.length);
            segment.extents = null;
        }
    }

    /** Randomly writes some or all of the segment's rows and reloads it. */
    private void maybeWriteAndReload(Random random) {
        if (random.nextInt(4) == 0) {
            rows.writePieces(segment, random.nextInt(5_000));
        }
        if (random.nextInt(6) == 0) {
            rows.write(segment);
            if (random.nextInt(5) == 0) {
                checkRows();
                segment = reload();
            }
        }
    }

    private void replace(ExtentList extents, Random random, int chunk, int maxPieces) {
        if (extents.count() > 0) {
            int from = random.nextBoolean() ? random.nextInt(extents.count()) : Math.min(3, extents.count() - 1);
            int to = Math.min(extents.count(), from + 1 + random.nextInt(maxPieces));
            long end = extents.end(to - 1, segment.length);
            // Sometimes continue the previous piece's chunk, so that the two pieces coalesce.
            boolean joins = from > 0 && extents.isInChunk(from - 1) && random.nextBoolean();
            int offset =
                    joins ? extents.chunkOffset(from - 1) + (int) (extents.offset(from) - extents.offset(from - 1)) : 0;
            for (int i = from; i < to; i++) {
                if (!extents.isInChunk(i)) {
                    segment.logBytes -= extents.end(i, segment.length) - extents.offset(i);
                }
            }
            assertThat(end).isGreaterThan(extents.offset(from));
            extents.replace(from, to, joins ? extents.chunk(from - 1) : chunk, offset);
        }
    }

    private void drop(ExtentList extents, long below) {
        extents.dropBelow(below, segment.length, new ExtentList.DropListener() {
            @Override
            public void onLogExtent(long frame, long bytes) {
                segment.logBytes -= bytes;
            }

            @Override
            public void onChunkPiece(long chunk) {}
        });
        segment.startOffset = below;
    }

    @Test
    void boundsWorkPerTurn() {
        append(100_000);
        DirtySegmentTracker changed = new DirtySegmentTracker(rows, 10);
        changed.add(segment);
        int written = 0;
        long before = 0;
        boolean done = false;
        while (!done) {
            done = changed.prepareCheckpoint();
            assertThat(state.changedBytes() - before)
                    .as("bytes written per turn")
                    .isLessThan(200_000);
            before = state.changedBytes();
            written++;
        }
        assertThat(written).isGreaterThan(5);
        changed.writeAll();
        assertThat(state.changedBytes() - before)
                .as("bytes left for the checkpoint")
                .isLessThan(10_000);
        checkRows();
        assertThat(turns).as("turns needed to load the segment").isGreaterThan(3);
        append(1_000);
        before = state.changedBytes();
        changed.add(segment);
        changed.writeAll();
        assertThat(state.changedBytes() - before)
                .as("clean pages are not rewritten")
                .isLessThan(20_000);
        checkRows();
    }

    @Test
    void doesNotRemoveObsoletePagesTwice() {
        append(1_000);
        for (int i = 0; i < 500; i++) {
            append(1_000);
            drop(segment.getOrCreateExtents(), segment.length - 1_000);
        }
        rows.write(segment);
        drop(segment.getOrCreateExtents(), segment.length - 1);
        append(PieceRows.MAX_INLINE + 1);
        long before = state.changedBytes();
        rows.write(segment);
        assertThat(state.changedBytes() - before).isLessThan(10_000);
        checkRows();
    }

    /** Changing these bytes requires a new format version. */
    @Test
    void encodesPagesAndSegmentRow() {
        append(PieceRows.MAX_INLINE + 13);
        drop(segment.getOrCreateExtents(), 3);
        segment.getOrCreateExtents().replace(0, 10, 5, 1000);
        segment.logBytes -= 10;
        rows.write(segment);
        assertThat(pageRows()).containsExactly(0L, 1L);
        ByteMap pages = state.map(PieceRows.mapId(7));
        assertThat(PieceRows.mapId(7)).isEqualTo(0x4000000000000007L);
        String next = "01000207";
        assertThat(hex(pages, 0)).isEqualTo("010c03" + "0a010ae807" + "01002e07" + next.repeat(114));
        assertThat(hex(pages, 1)).isEqualTo("01008001" + "0100940207" + next.repeat(127));
        assertThat(hex(state.map(1), 7))
                .isEqualTo("01020c" + "05732f742f30" + "00000000d00f00" + "038a020000" + "0d" + "0100940407"
                        + next.repeat(12) + "00");
        checkRows();
    }

    private static String hex(ByteMap map, long key) {
        byte[] row = map.get(ByteBuffer.allocate(8).putLong(key).array());
        return row == null ? "none" : ByteBufUtil.hexDump(row);
    }

    @Test
    void detectsMissingOrCorruptPage() {
        append(1_000);
        rows.write(segment);
        ByteMap pages = state.map(PieceRows.mapId(segment.id));
        byte[] third = ByteBuffer.allocate(8).putLong(3).array();
        byte[] row = pages.get(third);
        if (row == null) {
            throw new AssertionError("page 3 not found");
        }
        pages.remove(third);
        assertThatThrownBy(this::reload).isInstanceOf(LogException.class).hasMessageContaining("page 3");
        byte[] later = row.clone();
        later[0] = 9;
        pages.put(third, later);
        assertThatThrownBy(this::reload).isInstanceOf(LogException.class).hasMessageContaining("version 9");
        byte[] longer = Arrays.copyOf(row, row.length + 1);
        pages.put(third, longer);
        assertThatThrownBy(this::reload).isInstanceOf(LogException.class);
        byte[] shorter = Arrays.copyOf(row, row.length - 1);
        pages.put(third, shorter);
        assertThatThrownBy(this::reload).isInstanceOf(LogException.class);
    }

    @Test
    void writesAllPagesWhenInlineLimitIsExceeded() {
        append(PieceRows.MAX_INLINE);
        rows.write(segment);
        assertThat(pageRows()).isEmpty();
        segment = reload();
        append(1);
        rows.write(segment);
        assertThat(pageRows()).containsExactly(0L, 1L);
        checkRows();
    }
}
