/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.log.LogException;
import io.headrace.engine.state.ByteMap;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.NotInMemory;
import io.headrace.engine.state.RowRead;
import io.headrace.engine.state.Varint;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Stores long piece lists in pages. A page is a row of bounded size, so that no turn has to read or write all pieces.
 * The page number is the piece number divided by {@link Extents#PAGE}; the trailing pieces are stored in the segment
 * row. Durable format, where {@code var} is an unsigned {@link Varint}:
 *
 * <pre>
 * map 2^62 + segment ID   i64 page number -> u8 version | var index of the first piece in the page
 *                         | var its segment offset | pieces, see {@link SegmentFormat}
 * </pre>
 *
 * The first page may still contain truncated pieces, which are ignored. The segment row stores the number of valid
 * pages.
 */
final class PieceRows {
    /** Maximum number of pieces stored without pages. */
    static final int MAX_INLINE = 2 * Extents.PAGE;

    /** Maximum number of pages loaded at a time. */
    private static final int READ_TOGETHER = 64;

    private static final int VERSION = 1;

    private final LayeredState state;

    /** Partially loaded segments. Loading resumes when the deferred command is re-executed. */
    private final Map<Long, Reading> begun = new HashMap<>();

    private final ByteBuf scratch = Unpooled.buffer();

    /** Progress of loading a segment's pages. */
    private static final class Reading {
        final byte[] row;
        final long number;
        final long end;
        long next;

        @Nullable
        PiecesRead pieces;

        Reading(byte[] row) {
            ByteBuf head = Unpooled.wrappedBuffer(row, 1, row.length - 1);
            this.row = row;
            long pages = Varint.read(head);
            this.number = Varint.read(head);
            this.next = number / Extents.PAGE;
            this.end = next + pages;
        }

        List<byte[]> keys() {
            List<byte[]> keys = new ArrayList<>();
            for (long page = next; page < Math.min(end, next + READ_TOGETHER); page++) {
                keys.add(key(page));
            }
            return keys;
        }
    }

    PieceRows(LayeredState state) {
        this.state = state;
    }

    /** Returns the ID of the map that stores a segment's pages. */
    static long mapOf(long segment) {
        return 1L << 62 | segment;
    }

    /** Returns the number of page rows that the segment requires. */
    static int pages(Segment segment) {
        Extents extents = segment.extents;
        return extents == null || extents.count() <= MAX_INLINE
                ? 0
                : Math.toIntExact(extents.lastPage() - extents.firstPage());
    }

    /**
     * Writes dirty pages until none remain or the byte limit is reached.
     *
     * @param most the number of bytes after which no further page is written
     * @return the number of bytes written
     */
    int write(Segment segment, int most) {
        Extents extents = segment.extents;
        if (extents == null || pages(segment) == 0) {
            return 0;
        }
        int bytes = 0;
        ByteMap rows = state.map(mapOf(segment.id));
        if (extents.lastPage() < segment.pagesFrom) {
            // Numbering has restarted. A single range spanning the old and new pages would cover every page ever
            // written.
            while (segment.pagesTo > segment.pagesFrom) {
                rows.remove(key(--segment.pagesTo));
            }
        }
        for (long page = extents.nextUnwritten(); page >= 0 && bytes < most; page = extents.nextUnwritten()) {
            scratch.clear();
            write(extents, page, segment.length);
            rows.put(key(page), ByteBufUtil.getBytes(scratch));
            bytes += scratch.readableBytes();
            extents.written(page);
            boolean isFirst = segment.pagesFrom == segment.pagesTo;
            segment.pagesFrom = isFirst ? page : Math.min(segment.pagesFrom, page);
            segment.pagesTo = isFirst ? page + 1 : Math.max(segment.pagesTo, page + 1);
        }
        return bytes;
    }

    private void write(Extents extents, long page, long segmentLength) {
        int from = extents.indexOfPage(page);
        scratch.writeByte(VERSION);
        Varint.write(scratch, extents.number() + from - page * Extents.PAGE);
        Varint.write(scratch, extents.offset(from));
        SegmentFormat.writePieces(extents, from, extents.indexOfPage(page + 1), segmentLength, scratch);
    }

    /** Returns whether all pages are up to date. */
    static boolean areWritten(Segment segment) {
        return segment.extents == null || pages(segment) == 0 || segment.extents.nextUnwritten() < 0;
    }

    /** Removes the rows of obsolete pages. Must be called after all current pages have been written. */
    void removeOthers(Segment segment) {
        int pages = pages(segment);
        Extents extents = segment.extents;
        long from = extents == null || pages == 0 ? 0 : extents.firstPage();
        ByteMap rows = state.map(mapOf(segment.id));
        for (long page = segment.pagesFrom; page < segment.pagesTo; page++) {
            if (page < from || page >= from + pages) {
                rows.remove(key(page));
            }
        }
        if (extents != null && pages == 0) {
            extents.unwritten();
        }
        segment.pagesFrom = from;
        segment.pagesTo = from + pages;
    }

    /** Drops the pages of a removed segment. */
    void drop(Segment segment) {
        if (segment.pagesTo > segment.pagesFrom) {
            state.drop(mapOf(segment.id));
        }
    }

    /** Returns the row of a partially loaded segment, or null if no load is in progress. */
    byte @Nullable [] rowOf(long segment) {
        Reading reading = begun.get(segment);
        return reading == null ? null : reading.row;
    }

    /** Throws {@link NotInMemory} with the pages that {@link #read} needs next, unless they are in memory. */
    void need(long segment, byte[] row) {
        Reading reading = begun.get(segment);
        if (reading == null && SegmentFormat.hasPages(row)) {
            reading = new Reading(row);
        }
        if (reading != null) {
            state.map(mapOf(segment)).need(reading.keys(), Integer.MAX_VALUE);
        }
    }

    /**
     * Returns the pieces stored in a segment's pages, or null if it has no pages.
     *
     * @param row the segment row
     * @throws NotInMemory until all pages have been read, which may take several turns
     */
    @Nullable
    PiecesRead read(long segment, byte[] row) {
        Reading reading = begun.get(segment);
        if (reading == null) {
            if (!SegmentFormat.hasPages(row)) {
                return null;
            }
            reading = new Reading(row);
            begun.put(segment, reading);
        }
        ByteMap rows = state.map(mapOf(segment));
        List<byte[]> keys = reading.keys();
        rows.need(keys, Integer.MAX_VALUE);
        for (byte[] key : keys) {
            read(segment, reading, rows.get(key));
        }
        if (reading.next == reading.end) {
            begun.remove(segment);
            return reading.pieces;
        }
        throw missing(segment, reading);
    }

    private static NotInMemory missing(long segment, Reading reading) {
        List<RowRead> reads = new ArrayList<>();
        reading.keys().forEach(key -> reads.add(new RowRead.Key(mapOf(segment), key, Integer.MAX_VALUE)));
        return new NotInMemory(reads);
    }

    /** Decodes the next page. */
    private static void read(long segment, Reading reading, byte @Nullable [] row) {
        if (row == null) {
            throw corrupt(segment, reading, "is missing");
        }
        ByteBuf in = Unpooled.wrappedBuffer(row);
        int version = in.readUnsignedByte();
        if (version != VERSION) {
            throw corrupt(segment, reading, "has unsupported version " + version + ", expected " + VERSION);
        }
        long place = Varint.read(in);
        long offset = Varint.read(in);
        PiecesRead pieces = reading.pieces;
        if (pieces == null) {
            long gone = reading.number - reading.next * Extents.PAGE - place;
            if (gone < 0 || gone >= Extents.PAGE) {
                throw corrupt(segment, reading, "does not contain the segment's first piece");
            }
            pieces = new PiecesRead(offset);
            pieces.skip((int) gone);
            reading.pieces = pieces;
        } else if (offset != pieces.end() || place != 0) {
            throw corrupt(segment, reading, "starts at offset " + offset + ", expected " + pieces.end());
        }
        SegmentFormat.readPieces(pieces, segment, Extents.PAGE - place, in);
        if (in.isReadable()) {
            throw corrupt(segment, reading, "has trailing bytes");
        }
        reading.next++;
    }

    private static LogException corrupt(long segment, Reading reading, String what) {
        return new LogException(
                LogException.Kind.CORRUPT, "page " + reading.next + " of segment ID " + segment + " " + what);
    }

    private static byte[] key(long page) {
        return ByteBuffer.allocate(Long.BYTES).putLong(page).array();
    }
}
