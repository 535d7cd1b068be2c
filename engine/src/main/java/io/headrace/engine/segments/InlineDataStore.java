/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.state.ByteMap;
import io.headrace.engine.state.ByteScan;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.RowRead;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * Stores small pieces of segments as rows, so that they need no file. Such an <em>inline chunk</em> has a number above
 * those of all other chunks, and holds exactly one piece. Records change the rows without reading them. Durable format,
 * which the snapshot's version covers:
 *
 * <pre>
 * map 2^63 - 3    i64 chunk number -> the data
 * map 2^63 - 4    u8 leading zero bits of a segment's i64 inline size | i64 segment ID -> empty
 * </pre>
 */
public final class InlineDataStore {
    private static final long FIRST_NUMBER = ExtentList.MAX_CHUNK_NUMBER + 1;
    private static final long DATA = Long.MAX_VALUE - 2;
    private static final long BY_SIZE = Long.MAX_VALUE - 3;

    /** A file for a smaller segment would free too little, so it has no index row. */
    private static final int MIN_INDEXED_BYTES = 1 << 10;

    private static final int PIECES_PER_READ = 64;

    private final SegmentsState state;
    private final ByteMap data;
    private final ByteMap bySize;
    private long next = FIRST_NUMBER;
    private long bytes;

    // Volatile: these cover only the records after the restored checkpoint.
    private long flushedBytes;
    private long lastFlushFrame;

    InlineDataStore(SegmentsState state, LayeredState rows) {
        this.state = state;
        this.data = rows.map(DATA);
        this.bySize = rows.map(BY_SIZE);
    }

    static boolean isInline(long chunk) {
        return chunk >= FIRST_NUMBER;
    }

    /** Returns whether the partition has ever had inline data. */
    public boolean wasUsed() {
        return next > FIRST_NUMBER;
    }

    /** Returns the number of the next inline chunk. */
    public long next() {
        return next;
    }

    /** Returns the total size of all inline pieces, in bytes. */
    public long bytes() {
        return bytes;
    }

    /** Returns the bytes that have moved here from the log since the restored checkpoint. */
    public long flushedBytes() {
        return flushedBytes;
    }

    /** Returns the last frame that increased {@link #flushedBytes}. */
    public long lastFlushFrame() {
        return lastFlushFrame;
    }

    void restore(long nextNumber, long totalBytes) {
        next = nextNumber;
        bytes = totalBytes;
    }

    /** Returns the ID of the segment with the most inline data, within a factor of two, or 0 if all have very little. */
    public long findLargest() {
        try (ByteScan scan = bySize.scan(new byte[0])) {
            return scan.next() ? ByteBuffer.wrap(scan.key()).getLong(1) : 0;
        }
    }

    /**
     * Returns a chunk's data, which must not be modified.
     *
     * @throws NotInMemory if the row must be loaded first, as do all methods that read rows
     */
    byte[] read(long chunk) {
        byte[] row = data.get(key(chunk));
        if (row == null) {
            throw new LogException(LogException.Kind.CORRUPT, "row for inline chunk " + chunk + " is missing");
        }
        return row;
    }

    /** Returns the untruncated bytes of the inline pieces with the given indexes, in an unpooled buffer. */
    public ByteBuf read(Segment segment, List<Integer> pieces) {
        ExtentList extents = Objects.requireNonNull(segment.extents);
        requireLoaded(extents, pieces);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int piece : pieces) {
            int truncated = (int) Math.max(0, segment.startOffset - extents.offset(piece));
            out.write(
                    read(extents.chunk(piece)),
                    truncated,
                    extents.liveBytes(piece, segment.startOffset, segment.length));
        }
        return Unpooled.wrappedBuffer(out.toByteArray());
    }

    void requireLoaded(ExtentList extents, List<Integer> pieces) {
        data.requireLoaded(
                pieces.stream().map(piece -> key(extents.chunk(piece))).toList(), Integer.MAX_VALUE);
    }

    /** Returns the indexes of a limited number of consecutive inline pieces. */
    public static List<Integer> runFrom(ExtentList extents, int first) {
        return IntStream.range(first, extents.count())
                .takeWhile(extents::isInline)
                .limit(PIECES_PER_READ)
                .boxed()
                .toList();
    }

    /** Returns the rows that a reader needs next. */
    static List<RowRead> rowsFrom(ExtentList extents, int first) {
        return runFrom(extents, first).stream()
                .<RowRead>map(piece -> new RowRead.Key(DATA, key(extents.chunk(piece)), Integer.MAX_VALUE))
                .toList();
    }

    /** Logs a {@link DataRecord.Inline} with the untruncated part, if any, of whole pieces that start at an offset. */
    public static void write(Segment segment, long offset, ByteBuf content, Turn<SegmentCommand, SegmentReply> turn) {
        long truncated = Math.max(0, segment.startOffset - offset);
        if (truncated < content.readableBytes()) {
            turn.log(new DataRecord.Inline(
                    segment.id, offset + truncated, content.slice().skipBytes((int) truncated)));
        }
    }

    /** Replaces consecutive inline pieces with one that has no truncated bytes. */
    public void pack(Segment segment, List<Integer> pieces, Turn<SegmentCommand, SegmentReply> turn) {
        long offset = Objects.requireNonNull(segment.extents).offset(pieces.get(0));
        write(segment, Math.max(offset, segment.startOffset), read(segment, pieces), turn);
    }

    void applyInline(DataRecord.Inline record, long frame) {
        Segment segment = requireSegment(record.segment(), frame);
        ExtentList extents = Objects.requireNonNull(segment.extents);
        long end = record.offset() + record.data().readableBytes();
        int first = extents.indexOf(record.offset());
        int last = extents.indexOf(end - 1);
        if (Math.max(extents.offset(first), segment.startOffset) != record.offset()
                || extents.end(last, segment.length) != end
                || IntStream.rangeClosed(first, last).anyMatch(extents::isInStorage)) {
            throw new LogException(
                    LogException.Kind.CORRUPT,
                    "frame " + frame + " inlines bytes " + record.offset() + " to " + end + " of segment "
                            + segment.name + ", which do not match its pieces");
        }
        for (int i = first; i <= last; i++) {
            if (extents.isInline(i)) {
                remove(extents.chunk(i));
            } else {
                long length = extents.end(i, segment.length) - extents.offset(i);
                state.releaseFrame(extents.frame(i));
                state.adjustLogBytes(-length);
                segment.logBytes -= length;
                flushedBytes += length;
                lastFlushFrame = frame;
            }
        }
        data.put(key(next), ByteBufUtil.getBytes(record.data()));
        extents.replaceLiveBytes(first, last + 1, segment.startOffset, next++, 0);
        recount(segment);
    }

    void applySpilled(TierRecord.Spilled record, long frame) {
        Segment segment = requireSegment(record.segment(), frame);
        ExtentList extents = Objects.requireNonNull(segment.extents);
        Map<Long, Integer> ends = new HashMap<>();
        int length = 0;
        for (Chunk.Source source : record.sources()) {
            length += source.length();
            ends.put(source.chunk(), length);
        }
        for (int i = 0; i < extents.count(); i++) {
            Integer end = extents.isInline(i) ? ends.get(extents.chunk(i)) : null;
            if (end != null) {
                remove(extents.chunk(i));
                int position = end - extents.liveBytes(i, segment.startOffset, segment.length);
                if (!extents.replaceLiveBytes(i, i + 1, segment.startOffset, record.chunk(), position)) {
                    i--;
                }
            }
        }
        state.chunks().count(record.chunk());
        state.chunks().rows().put(new Chunk(record.chunk(), record.epoch(), length));
        recount(segment);
    }

    private Segment requireSegment(long id, long frame) {
        Segment segment = state.find(id);
        if (segment == null || segment.extents == null) {
            throw new LogException(
                    LogException.Kind.CORRUPT,
                    "frame " + frame + " moves data of segment ID " + id + ", which has none");
        }
        state.dirtySegments().add(segment);
        return segment;
    }

    /** Removes a chunk. The caller must {@link #recount} its segment. */
    void remove(long chunk) {
        data.remove(key(chunk));
    }

    /** Updates the sizes and the index after a segment's inline pieces have changed. */
    void recount(Segment segment) {
        resize(segment, countBytes(segment));
    }

    void onSegmentMerged(Segment source, Segment target) {
        resize(target, target.inlineBytes + source.inlineBytes);
        resize(source, 0);
    }

    static long countBytes(Segment segment) {
        ExtentList extents = segment.extents;
        long total = 0;
        for (int i = 0; extents != null && i < extents.count(); i++) {
            total += extents.isInline(i) ? extents.end(i, segment.length) - extents.offset(i) : 0;
        }
        return total;
    }

    private void resize(Segment segment, long size) {
        if (Long.highestOneBit(size) != Long.highestOneBit(segment.inlineBytes)) {
            if (segment.inlineBytes >= MIN_INDEXED_BYTES) {
                bySize.remove(indexKey(segment.inlineBytes, segment.id));
            }
            if (size >= MIN_INDEXED_BYTES) {
                bySize.put(indexKey(size, segment.id), new byte[0]);
            }
        }
        bytes += size - segment.inlineBytes;
        segment.inlineBytes = size;
    }

    private static byte[] indexKey(long size, long segment) {
        return ByteBuffer.allocate(1 + Long.BYTES)
                .put((byte) Long.numberOfLeadingZeros(size))
                .putLong(segment)
                .array();
    }

    private static byte[] key(long chunk) {
        return ByteBuffer.allocate(Long.BYTES).putLong(chunk).array();
    }
}
