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
 * The page number is the piece number divided by {@link ExtentList#PIECES_PER_PAGE}; the trailing pieces are stored in the segment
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
    static final int MAX_INLINE = 2 * ExtentList.PIECES_PER_PAGE;

    /** Maximum number of pages loaded at a time. */
    private static final int PAGES_PER_READ = 64;

    private static final int VERSION = 1;

    private final LayeredState state;

    /** Partially loaded segments. Loading resumes when the deferred command is re-executed. */
    private final Map<Long, PartialLoad> partialLoads = new HashMap<>();

    private final ByteBuf scratch = Unpooled.buffer();

    /** Progress of loading a segment's pages. */
    private static final class PartialLoad {
        final byte[] row;
        final long number;
        final long end;
        long next;

        @Nullable
        ExtentListBuilder pieces;

        PartialLoad(byte[] row) {
            ByteBuf head = Unpooled.wrappedBuffer(row, 1, row.length - 1);
            this.row = row;
            long pages = Varint.read(head);
            this.number = Varint.read(head);
            this.next = number / ExtentList.PIECES_PER_PAGE;
            this.end = next + pages;
        }

        List<byte[]> keys() {
            List<byte[]> keys = new ArrayList<>();
            for (long page = next; page < Math.min(end, next + PAGES_PER_READ); page++) {
                keys.add(key(page));
            }
            return keys;
        }
    }

    PieceRows(LayeredState state) {
        this.state = state;
    }

    /** Returns the ID of the map that stores a segment's pages. */
    static long mapId(long segment) {
        return 1L << 62 | segment;
    }

    /** Returns the number of page rows that the segment requires. */
    static int pages(Segment segment) {
        ExtentList extents = segment.extents;
        return extents == null || extents.count() <= MAX_INLINE
                ? 0
                : Math.toIntExact(extents.lastPage() - extents.firstPage());
    }

    /**
     * Writes dirty pages until none remain or the byte limit is reached.
     *
     * @param maxBytes the number of bytes after which no further page is written
     * @return the number of bytes written
     */
    int write(Segment segment, int maxBytes) {
        ExtentList extents = segment.extents;
        if (extents == null || pages(segment) == 0) {
            return 0;
        }
        int bytes = 0;
        ByteMap rows = state.map(mapId(segment.id));
        if (extents.lastPage() < segment.pagesFrom) {
            // Numbering has restarted. A single range spanning the old and new pages would cover every page ever
            // written.
            while (segment.pagesTo > segment.pagesFrom) {
                rows.remove(key(--segment.pagesTo));
            }
        }
        for (long page = extents.nextDirtyPage(); page >= 0 && bytes < maxBytes; page = extents.nextDirtyPage()) {
            scratch.clear();
            write(extents, page, segment.length);
            rows.put(key(page), ByteBufUtil.getBytes(scratch));
            bytes += scratch.readableBytes();
            extents.markClean(page);
            boolean isFirst = segment.pagesFrom == segment.pagesTo;
            segment.pagesFrom = isFirst ? page : Math.min(segment.pagesFrom, page);
            segment.pagesTo = isFirst ? page + 1 : Math.max(segment.pagesTo, page + 1);
        }
        return bytes;
    }

    private void write(ExtentList extents, long page, long segmentLength) {
        int from = extents.indexOfPage(page);
        scratch.writeByte(VERSION);
        Varint.write(scratch, extents.number() + from - page * ExtentList.PIECES_PER_PAGE);
        Varint.write(scratch, extents.offset(from));
        SegmentFormat.writePieces(extents, from, extents.indexOfPage(page + 1), segmentLength, scratch);
    }

    /** Returns whether all pages are up to date. */
    static boolean allPagesWritten(Segment segment) {
        return segment.extents == null || pages(segment) == 0 || segment.extents.nextDirtyPage() < 0;
    }

    /** Removes the rows of obsolete pages. Must be called after all current pages have been written. */
    void removeObsoletePages(Segment segment) {
        int pages = pages(segment);
        ExtentList extents = segment.extents;
        long from = extents == null || pages == 0 ? 0 : extents.firstPage();
        ByteMap rows = state.map(mapId(segment.id));
        for (long page = segment.pagesFrom; page < segment.pagesTo; page++) {
            if (page < from || page >= from + pages) {
                rows.remove(key(page));
            }
        }
        if (extents != null && pages == 0) {
            extents.markAllDirty();
        }
        segment.pagesFrom = from;
        segment.pagesTo = from + pages;
    }

    /** Drops the pages of a removed segment. */
    void drop(Segment segment) {
        if (segment.pagesTo > segment.pagesFrom) {
            state.drop(mapId(segment.id));
        }
    }

    /** Returns the row of a partially loaded segment, or null if no load is in progress. */
    byte @Nullable [] partiallyLoadedRow(long segment) {
        PartialLoad load = partialLoads.get(segment);
        return load == null ? null : load.row;
    }

    /** Throws {@link NotInMemory} with the pages that {@link #read} needs next, unless they are in memory. */
    void requireLoaded(long segment, byte[] row) {
        PartialLoad load = partialLoads.get(segment);
        if (load == null && SegmentFormat.hasPages(row)) {
            load = new PartialLoad(row);
        }
        if (load != null) {
            state.map(mapId(segment)).requireLoaded(load.keys(), Integer.MAX_VALUE);
        }
    }

    /**
     * Returns the pieces stored in a segment's pages, or null if it has no pages.
     *
     * @param row the segment row
     * @throws NotInMemory until all pages have been read, which may take several turns
     */
    @Nullable
    ExtentListBuilder read(long segment, byte[] row) {
        PartialLoad load = partialLoads.get(segment);
        if (load == null) {
            if (!SegmentFormat.hasPages(row)) {
                return null;
            }
            load = new PartialLoad(row);
            partialLoads.put(segment, load);
        }
        ByteMap rows = state.map(mapId(segment));
        List<byte[]> keys = load.keys();
        rows.requireLoaded(keys, Integer.MAX_VALUE);
        for (byte[] key : keys) {
            read(segment, load, rows.get(key));
        }
        if (load.next == load.end) {
            partialLoads.remove(segment);
            return load.pieces;
        }
        throw missing(segment, load);
    }

    private static NotInMemory missing(long segment, PartialLoad load) {
        List<RowRead> reads = new ArrayList<>();
        load.keys().forEach(key -> reads.add(new RowRead.Key(mapId(segment), key, Integer.MAX_VALUE)));
        return new NotInMemory(reads);
    }

    /** Decodes the next page. */
    private static void read(long segment, PartialLoad load, byte @Nullable [] row) {
        if (row == null) {
            throw corrupt(segment, load, "is missing");
        }
        ByteBuf in = Unpooled.wrappedBuffer(row);
        int version = in.readUnsignedByte();
        if (version != VERSION) {
            throw LogException.newerFormat("page " + load.next + " of segment ID " + segment
                    + " has unsupported version " + version + ", expected " + VERSION);
        }
        long firstIndex = Varint.read(in);
        long offset = Varint.read(in);
        ExtentListBuilder pieces = load.pieces;
        if (pieces == null) {
            long dropped = load.number - load.next * ExtentList.PIECES_PER_PAGE - firstIndex;
            if (dropped < 0 || dropped >= ExtentList.PIECES_PER_PAGE) {
                throw corrupt(segment, load, "does not contain the segment's first piece");
            }
            pieces = new ExtentListBuilder(offset);
            pieces.skip((int) dropped);
            load.pieces = pieces;
        } else if (offset != pieces.end() || firstIndex != 0) {
            throw corrupt(segment, load, "starts at offset " + offset + ", expected " + pieces.end());
        }
        SegmentFormat.readPieces(pieces, segment, ExtentList.PIECES_PER_PAGE - firstIndex, in);
        if (in.isReadable()) {
            throw corrupt(segment, load, "has trailing bytes");
        }
        load.next++;
    }

    private static LogException corrupt(long segment, PartialLoad load, String problem) {
        return new LogException(
                LogException.Kind.CORRUPT, "page " + load.next + " of segment ID " + segment + " " + problem);
    }

    private static byte[] key(long page) {
        return ByteBuffer.allocate(Long.BYTES).putLong(page).array();
    }
}
