/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.log.LogException;
import io.headrace.engine.state.Varint;
import io.headrace.tiering.ChunkLabel;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Identifies the bytes of a chunk without the partition's log. A label states only committed facts, so it is true even
 * if its writer was fenced or never logged the write.
 *
 * <p>Durable format of the {@link ChunkLabel}'s content, where {@code var} is an unsigned {@link Varint}:
 *
 * <pre>
 * u8 version (1) | u8 1 for a copy, else 0 | var segment ID | var length and UTF-8 bytes of the name | var offset
 * var first boundary - offset + 1, or 0 | var last boundary - offset + 1, or 0 | var first second | var last - first second
 * var producer count | per producer, ascending: 16 bytes writer ID | zigzag var event number
 * </pre>
 *
 * @param isCopy whether the bytes were copied from other chunks
 * @param name the segment name in a chunk's first label, otherwise empty
 * @param offset the segment offset of the first byte
 * @param firstBoundary the first known event boundary from the start to the end of the bytes, or {@link #NO_BOUNDARY}
 * @param lastBoundary the last such boundary
 * @param firstSecond the earliest possible append time, in seconds since the Unix epoch
 * @param lastSecond the latest possible append time
 * @param producers the last event numbers of the writers whose IDs outlive their processes
 */
record SegmentLabel(
        boolean isCopy,
        long segmentId,
        String name,
        long offset,
        long firstBoundary,
        long lastBoundary,
        long firstSecond,
        long lastSecond,
        SortedMap<UUID, Long> producers) {
    static final long NO_BOUNDARY = -1;

    private static final int VERSION = 1;

    ByteBuf encode() {
        ByteBuf out = Unpooled.buffer();
        try {
            out.writeByte(VERSION).writeBoolean(isCopy);
            Varint.write(out, segmentId);
            SegmentFormat.writeText(name, out);
            Varint.write(out, offset);
            writeBoundary(firstBoundary, out);
            writeBoundary(lastBoundary, out);
            Varint.write(out, firstSecond);
            Varint.write(out, lastSecond - firstSecond);
            Varint.write(out, producers.size());
            producers.forEach((writer, number) -> {
                out.writeLong(writer.getMostSignificantBits()).writeLong(writer.getLeastSignificantBits());
                Varint.writeSigned(out, number);
            });
            return Unpooled.wrappedBuffer(ByteBufUtil.getBytes(out));
        } finally {
            out.release();
        }
    }

    private void writeBoundary(long boundary, ByteBuf out) {
        Varint.write(out, boundary == NO_BOUNDARY ? 0 : boundary - offset + 1);
    }

    /**
     * Decodes content whose checksum the storage has verified.
     *
     * @throws LogException if the content is malformed or has a newer version
     */
    static SegmentLabel decode(ByteBuf content) {
        try {
            return read(content.slice());
        } catch (IndexOutOfBoundsException | IllegalArgumentException | IllegalStateException | ArithmeticException e) {
            throw new LogException(LogException.Kind.CORRUPT, "chunk label is malformed: " + e.getMessage());
        }
    }

    private static SegmentLabel read(ByteBuf in) {
        int version = in.readUnsignedByte();
        if (version != VERSION) {
            throw LogException.newerFormat("chunk label has unsupported version " + version + ", expected " + VERSION);
        }
        boolean isCopy = in.readBoolean();
        long segmentId = Varint.read(in);
        String name = in.readSlice(Math.toIntExact(Varint.read(in))).toString(StandardCharsets.UTF_8);
        long offset = Varint.read(in);
        long firstBoundary = readBoundary(in, offset);
        long lastBoundary = readBoundary(in, offset);
        long firstSecond = Varint.read(in);
        long lastSecond = firstSecond + Varint.read(in);
        SortedMap<UUID, Long> producers = new TreeMap<>();
        for (long remaining = Varint.read(in); remaining > 0; remaining--) {
            producers.put(new UUID(in.readLong(), in.readLong()), Varint.readSigned(in));
        }
        return new SegmentLabel(
                isCopy, segmentId, name, offset, firstBoundary, lastBoundary, firstSecond, lastSecond, producers);
    }

    private static long readBoundary(ByteBuf in, long offset) {
        long value = Varint.read(in);
        return value == 0 ? NO_BOUNDARY : offset + value - 1;
    }
}
