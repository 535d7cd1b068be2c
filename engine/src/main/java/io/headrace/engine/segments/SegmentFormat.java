/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.log.LogException;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.Varint;
import io.headrace.engine.tables.Table;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes a segment's row in {@link SegmentRows}. In the durable format below, {@code var} is an unsigned
 * {@link Varint} and {@code sig} a signed one. Fixed-width numbers are big-endian, and times are milliseconds since the
 * Unix epoch.
 *
 * <pre>
 * row        u8 version | var page row count, see {@link PieceRows} | if any: var first piece number
 *            var length and UTF-8 bytes of the name
 *            u8 flags (bit 0 sealed, bit 1 transient, bit 2 table, bit 3 attributes in rows, bit 4 mirrored,
 *            bit 5 copied to a combined stream, bit 6 part of a combined stream)
 *            i8 scale type | sig target rate | var rollover bytes | sig created | sig last modified - created
 *            var start offset | var length - start offset | var event count
 *            var attribute count, 0 if in rows | per attribute, in ascending ID order: i64, i64 ID | sig value
 *            var piece count | if any: var start offset - first piece offset
 *            per piece: var length | u8 location (0 log, 1 chunk)
 *            in the log: sig frame - previous extent's frame | var position in the frame
 *            in a chunk: sig chunk number - previous chunk number | var offset in the chunk
 *            (numbers from 2^33 refer to {@link InlineDataStore})
 *            (with pages: only the pieces after the last page row, and their count, without an offset)
 *            if a table: var key length | var table length | var entry count
 *            if mirrored: i64, i64 mirror ID
 *            if copied: var length and UTF-8 bytes of the target's name
 *            {@link TimeIndex}
 * </pre>
 */
final class SegmentFormat {
    private static final int VERSION = 1;

    private static final int SEALED = 0b0001;
    private static final int TRANSIENT = 0b0010;
    private static final int TABLE = 0b0100;
    private static final int ATTRIBUTE_ROWS = 0b1000;
    private static final int MIRRORED = 0b1_0000;
    private static final int COPIED = 0b10_0000;
    private static final int COMBINED = 0b100_0000;
    private static final int IN_LOG = 0;
    private static final int IN_CHUNK = 1;

    private SegmentFormat() {}

    /** @param pages the number of separate page rows, or 0 if all pieces are inline */
    static void writeRow(Segment segment, int pages, ByteBuf out) {
        ExtentList extents = segment.extents;
        int firstPiece = 0;
        out.writeByte(VERSION);
        Varint.write(out, pages);
        if (pages > 0 && extents != null) {
            Varint.write(out, extents.number());
            firstPiece = extents.indexOfPage(extents.firstPage() + pages);
        }
        write(segment, firstPiece, out);
        segment.times.write(out);
    }

    /** Returns an upper bound for the number of leading row bytes that {@link #isTable} reads. */
    static int headerBytes(int nameBytes) {
        return nameBytes + 32;
    }

    /** Returns whether the row, or its header, belongs to a table segment. */
    static boolean isTable(byte[] row) {
        ByteBuf in = Unpooled.wrappedBuffer(row).skipBytes(1);
        if (Varint.read(in) > 0) {
            return false; // Tables have no pieces.
        }
        in.skipBytes(Math.toIntExact(Varint.read(in)));
        return (in.readUnsignedByte() & TABLE) != 0;
    }

    /** Returns whether some of the segment's pieces are stored in separate page rows. */
    static boolean hasPages(byte[] row) {
        return row[1] != 0;
    }

    /**
     * Reads a segment from its row.
     *
     * @param pagedPieces the pieces read from page rows, or null if there are none
     * @throws LogException if the row is corrupt or has an unsupported version
     */
    static Segment readRow(long id, ByteBuf in, LayeredState rows, @Nullable ExtentListBuilder pagedPieces) {
        int version = in.readUnsignedByte();
        if (version != VERSION) {
            throw LogException.newerFormat(
                    "row for segment ID " + id + " has unsupported version " + version + ", expected " + VERSION);
        }
        long pages = Varint.read(in);
        long number = pages > 0 ? Varint.read(in) : 0;
        Segment segment = read(id, in, rows, pagedPieces);
        segment.times.read(in);
        if (in.isReadable()) {
            throw corrupt("row for segment " + segment.name + " has trailing bytes");
        }
        if (pages > 0 && segment.extents != null) {
            segment.extents.markRestored(number);
            segment.pagesFrom = segment.extents.firstPage();
            segment.pagesTo = segment.pagesFrom + pages;
        }
        return segment;
    }

    /** @param firstPiece the index of the first piece to write */
    private static void write(Segment segment, int firstPiece, ByteBuf out) {
        writeText(segment.name, out);
        Table table = segment.table;
        out.writeByte((segment.sealed ? SEALED : 0)
                | (segment.isTransient ? TRANSIENT : 0)
                | (table == null ? 0 : TABLE)
                | (segment.attributes.usesRows() ? ATTRIBUTE_ROWS : 0)
                | (segment.mirror == null ? 0 : MIRRORED)
                | (segment.copyTarget == null ? 0 : COPIED)
                | (segment.isCombined ? COMBINED : 0));
        out.writeByte(segment.scaleType);
        Varint.writeSigned(out, segment.targetRate);
        Varint.write(out, segment.rolloverBytes);
        Varint.writeSigned(out, segment.createdMillis);
        Varint.writeSigned(out, segment.lastModifiedMillis - segment.createdMillis);
        Varint.write(out, segment.startOffset);
        Varint.write(out, segment.length - segment.startOffset);
        Varint.write(out, segment.eventCount);
        if (segment.attributes.usesRows()) {
            Varint.write(out, 0);
        } else {
            Varint.write(out, segment.attributes.inMemory());
            segment.attributes.forEach((idHigh, idLow, value) -> {
                out.writeLong(idHigh).writeLong(idLow);
                Varint.writeSigned(out, value);
            });
        }
        writePieces(segment, firstPiece, out);
        if (table != null) {
            Varint.write(out, table.keyLength());
            Varint.write(out, table.length());
            Varint.write(out, table.count());
        }
        UUID mirror = segment.mirror;
        if (mirror != null) {
            out.writeLong(mirror.getMostSignificantBits()).writeLong(mirror.getLeastSignificantBits());
        }
        if (segment.copyTarget != null) {
            writeText(segment.copyTarget, out);
        }
    }

    private static void writePieces(Segment segment, int from, ByteBuf out) {
        ExtentList extents = segment.extents;
        int count = extents == null ? 0 : extents.count();
        Varint.write(out, count - from);
        if (extents == null || count == 0) {
            return;
        }
        if (from == 0) {
            Varint.write(out, segment.startOffset - extents.offset(0));
        }
        writePieces(extents, from, count, segment.length, out);
    }

    /** Writes the pieces in the index range {@code [from, to)}. */
    static void writePieces(ExtentList extents, int from, int to, long segmentLength, ByteBuf out) {
        long previousFrame = 0;
        long previousChunk = 0;
        for (int i = from; i < to; i++) {
            Varint.write(out, extents.end(i, segmentLength) - extents.offset(i));
            if (extents.isInChunk(i)) {
                out.writeByte(IN_CHUNK);
                Varint.writeSigned(out, extents.chunk(i) - previousChunk);
                Varint.write(out, extents.chunkOffset(i));
                previousChunk = extents.chunk(i);
            } else {
                out.writeByte(IN_LOG);
                Varint.writeSigned(out, extents.frame(i) - previousFrame);
                Varint.write(out, extents.position(i));
                previousFrame = extents.frame(i);
            }
        }
    }

    private static Segment read(long id, ByteBuf in, LayeredState rows, @Nullable ExtentListBuilder pagedPieces) {
        String name = readText(in);
        int flags = in.readUnsignedByte();
        int scaleType = in.readByte();
        int targetRate = (int) Varint.readSigned(in);
        long rolloverBytes = Varint.read(in);
        long createdMillis = Varint.readSigned(in);
        Segment segment = new Segment(id, name, (flags & TRANSIENT) != 0, createdMillis, rolloverBytes);
        segment.sealed = (flags & SEALED) != 0;
        segment.scaleType = scaleType;
        segment.targetRate = targetRate;
        segment.lastModifiedMillis = createdMillis + Varint.readSigned(in);
        segment.startOffset = Varint.read(in);
        segment.length = segment.startOffset + Varint.read(in);
        segment.eventCount = Varint.read(in);
        for (long left = Varint.read(in); left > 0; left--) {
            segment.attributes.put(in.readLong(), in.readLong(), Varint.readSigned(in), rows);
        }
        if ((flags & ATTRIBUTE_ROWS) != 0) {
            segment.attributes.switchToRows(rows);
        }
        long count = Varint.read(in);
        if (count > 0) {
            ExtentListBuilder pieces =
                    pagedPieces == null ? new ExtentListBuilder(segment.startOffset - Varint.read(in)) : pagedPieces;
            readPieces(pieces, id, count, in);
            if (pieces.end() != segment.length) {
                throw corrupt(
                        "data of segment " + name + " ends at offset " + pieces.end() + ", expected " + segment.length);
            }
            segment.extents = pieces.extents();
            segment.logBytes = pieces.logBytes();
            segment.inlineBytes = InlineDataStore.countBytes(segment);
        }
        if ((flags & TABLE) != 0) {
            int keyLength = Math.toIntExact(Varint.read(in));
            segment.table = Table.restore(rows, id, keyLength, Varint.read(in), Varint.read(in));
        }
        if ((flags & MIRRORED) != 0) {
            segment.mirror = new UUID(in.readLong(), in.readLong());
        }
        segment.copyTarget = (flags & COPIED) == 0 ? null : readText(in);
        segment.isCombined = (flags & COMBINED) != 0;
        return segment;
    }

    /** Reads pieces and adds them to a list. */
    static void readPieces(ExtentListBuilder builder, long segment, long count, ByteBuf in) {
        long frame = 0;
        long chunk = 0;
        for (long i = 0; i < count; i++) {
            long length = Varint.read(in);
            int locationType = in.readByte();
            if (locationType == IN_CHUNK) {
                chunk += Varint.readSigned(in);
                builder.addInChunk(length, chunk, Math.toIntExact(Varint.read(in)));
            } else if (locationType == IN_LOG) {
                frame += Varint.readSigned(in);
                builder.addInLog(length, frame, (int) Varint.read(in));
            } else {
                throw corrupt("segment ID " + segment + " has a piece with unknown location type " + locationType);
            }
        }
    }

    static void writeText(String text, ByteBuf out) {
        Varint.write(out, ByteBufUtil.utf8Bytes(text));
        ByteBufUtil.writeUtf8(out, text);
    }

    static String readText(ByteBuf in) {
        int bytes = Math.toIntExact(Varint.read(in));
        return in.readCharSequence(bytes, StandardCharsets.UTF_8).toString();
    }

    private static LogException corrupt(String message) {
        return new LogException(LogException.Kind.CORRUPT, message);
    }
}
