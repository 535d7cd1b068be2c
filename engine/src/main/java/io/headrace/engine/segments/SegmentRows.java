/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.log.LogException;
import io.headrace.engine.state.ByteMap;
import io.headrace.engine.state.ByteScan;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.NotInMemory;
import io.headrace.engine.state.ScanLimitReached;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Stores segments as rows. Other maps hold table entries (maps 2 and up), attributes (the segment ID with the highest
 * bit set; 16-byte keys, i64 values) and {@linkplain PieceRows pieces}. Durable format, with big-endian numbers:
 *
 * <pre>
 * map 0      UTF-8 segment name -> i64 segment ID
 * map 1      i64 segment ID -> segment, see {@link SegmentFormat}
 * map 2^63   i64 segment ID -> u8 marks, omitted if 0; scanned by a new owner to find pending work
 *            (bit 0 data in the log, bit 1 starts with several pieces in chunks, bit 2 transient,
 *            bit 3 unsealed with a scaling policy)
 * </pre>
 */
public final class SegmentRows {
    public static final int IN_LOG = 0b0001;
    public static final int IN_CHUNKS = 0b0010;
    static final int TRANSIENT = 0b0100;
    static final int MEASURED = 0b1000;

    private static final int MAX_ROWS_PER_SCAN = 256;
    private static final int MAX_NAME_BYTES_PER_SCAN = 8 << 10;
    private static final int MAX_REMOVED_PER_SCAN = 10_000;

    private final LayeredState state;
    private final ByteMap names;
    private final ByteMap segments;
    private final ByteMap marks;
    private final PieceRows pieces;
    private final ByteBuf scratch = Unpooled.buffer();

    public SegmentRows(LayeredState state) {
        this.state = state;
        this.names = state.map(0);
        this.segments = state.map(1);
        this.marks = state.map(Long.MIN_VALUE);
        this.pieces = new PieceRows(state);
    }

    /** Returns the ID of the named segment, or 0 if it has no rows. */
    long find(String name) {
        byte[] id = names.get(key(name));
        return id == null ? 0 : ByteBuffer.wrap(id).getLong();
    }

    /** Throws {@code NotInMemory} with the rows that {@link #read} needs next, unless they are in memory. */
    void requireLoaded(long id) {
        byte[] partialRow = pieces.partiallyLoadedRow(id);
        byte[] row = partialRow == null ? segments.get(key(id)) : partialRow;
        if (row != null) {
            pieces.requireLoaded(id, row);
        }
    }

    /**
     * Reads a segment from its rows, or returns null if it has none.
     *
     * @throws io.headrace.engine.state.NotInMemory if rows are not loaded, or if there are too many for one turn, in
     *     which case the next call resumes reading
     */
    @Nullable
    Segment read(long id) {
        byte[] partialRow = pieces.partiallyLoadedRow(id);
        byte[] row = partialRow == null ? segments.get(key(id)) : partialRow;
        if (row == null) {
            return null;
        }
        Segment segment;
        try {
            segment = SegmentFormat.readRow(id, Unpooled.wrappedBuffer(row), state, pieces.read(id, row));
        } catch (IndexOutOfBoundsException | IllegalStateException e) {
            throw new LogException(LogException.Kind.CORRUPT, "row for segment ID " + id + " is corrupt: " + e, e);
        }
        segment.stored = true;
        segment.marks = marksOf(segment);
        return segment;
    }

    /**
     * Writes some of a segment's dirty pages; {@link #write} writes the rest.
     *
     * @param maxBytes the number of bytes after which no further page is written
     * @return the number of bytes written
     */
    int writePieces(Segment segment, int maxBytes) {
        return pieces.write(segment, maxBytes);
    }

    /**
     * Writes all of a segment's outdated rows.
     *
     * @return the number of bytes written, excluding pages
     */
    int write(Segment segment) {
        pieces.write(segment, Integer.MAX_VALUE);
        pieces.removeObsoletePages(segment);
        byte[] key = key(segment.id);
        scratch.clear();
        SegmentFormat.writeRow(segment, PieceRows.pages(segment), scratch);
        segments.put(key, ByteBufUtil.getBytes(scratch));
        if (!segment.stored) {
            names.put(key(segment.name), key);
        }
        int newMarks = marksOf(segment);
        if (newMarks == 0 && segment.marks != 0) {
            marks.remove(key);
        } else if (newMarks != segment.marks) {
            marks.put(key, new byte[] {(byte) newMarks});
        }
        segment.marks = newMarks;
        segment.stored = true;
        return scratch.readableBytes();
    }

    /** Removes a segment's name mapping. The next {@link #write} stores its new name. */
    void removeName(Segment segment) {
        names.remove(key(segment.name));
        segment.stored = false;
    }

    /** Removes all rows of a segment. */
    void remove(Segment segment) {
        if (segment.stored) {
            byte[] key = key(segment.id);
            segments.remove(key);
            names.remove(key(segment.name));
            if (segment.marks != 0) {
                marks.remove(key);
            }
        }
        segment.attributes.drop(state);
        pieces.drop(segment);
    }

    /**
     * The result of {@link #nextMarked}.
     *
     * @param segment the matching segment ID, or 0 if none was found yet
     * @param next the ID at which to resume, or 0 if the scan is complete
     */
    record ScanResult(long segment, long next) {}

    /**
     * Scans a bounded number of rows for the next segment with any of the given marks.
     *
     * @param from the lowest segment ID to consider
     */
    ScanResult nextMarked(long from, int mask) {
        try (ByteScan scan = marks.scan(key(from))) {
            long next = from;
            for (int left = MAX_ROWS_PER_SCAN; left > 0; left--) {
                if (!scan.next()) {
                    return new ScanResult(0, 0);
                }
                long id = ByteBuffer.wrap(scan.key()).getLong();
                next = id + 1;
                if ((scan.value()[0] & mask) != 0) {
                    return new ScanResult(id, next);
                }
            }
            return new ScanResult(0, next);
        }
    }

    /**
     * Scans a bounded number of names for table segments. Reads only row headers, so that a listing does not fill the
     * segment cache.
     */
    SegmentReply.TableNames listTables(String scope, String after) {
        Map<String, byte[]> candidates = new LinkedHashMap<>();
        String next = scanNames(scope + '/', after, candidates);
        int headerBytes = SegmentFormat.headerBytes(candidates.keySet().stream()
                .mapToInt(ByteBufUtil::utf8Bytes)
                .max()
                .orElse(0));
        segments.requireLoaded(candidates.values(), headerBytes);
        candidates
                .values()
                .removeIf(id -> !SegmentFormat.isTable(Objects.requireNonNull(segments.head(id, headerBytes))));
        return new SegmentReply.TableNames(List.copyOf(candidates.keySet()), next);
    }

    /** Collects the row keys of the next segments with a prefix. Returns the last name scanned, or "" at the end. */
    private String scanNames(String prefix, String after, Map<String, byte[]> found) {
        String last = "";
        try (ByteScan scan = names.scan(key(after.isEmpty() ? prefix : after + '\0'), MAX_REMOVED_PER_SCAN)) {
            for (int bytes = 0; bytes < MAX_NAME_BYTES_PER_SCAN; bytes += scan.key().length) {
                last = scan.next() ? new String(scan.key(), StandardCharsets.UTF_8) : "";
                if (!last.startsWith(prefix)) {
                    return "";
                }
                found.put(last, scan.value());
            }
        } catch (ScanLimitReached end) {
            last = new String(end.key(), StandardCharsets.UTF_8);
        } catch (NotInMemory miss) {
            if (last.isEmpty()) {
                throw miss;
            }
        }
        return last.startsWith(prefix) ? last : "";
    }

    /** Returns the lowest stored segment ID greater than {@code id}, or 0 if there is none. */
    public long nextId(long id) {
        try (ByteScan scan = segments.scan(key(id + 1))) {
            return scan.next() ? ByteBuffer.wrap(scan.key()).getLong() : 0;
        }
    }

    private static int marksOf(Segment segment) {

        return (segment.logBytes > 0 ? IN_LOG : 0)
                | (startsWithSeveralChunks(segment.extents) ? IN_CHUNKS : 0)
                | (segment.isTransient ? TRANSIENT : 0)
                | (SegmentLoadTracker.isMeasured(segment) && !segment.sealed ? MEASURED : 0);
    }

    /** Ignores inline pieces, which are not joined. */
    private static boolean startsWithSeveralChunks(@Nullable ExtentList extents) {
        int found = 0;
        for (int i = 0; extents != null && i < extents.count() && extents.isInChunk(i) && found < 2; i++) {
            found += extents.isInStorage(i) ? 1 : 0;
        }
        return found == 2;
    }

    private static byte[] key(long id) {
        return ByteBuffer.allocate(Long.BYTES).putLong(id).array();
    }

    private static byte[] key(String name) {
        return name.getBytes(StandardCharsets.UTF_8);
    }
}
