/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.record;

import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes the copies that a scope's combined stream holds of the events of its other streams. A copy is a record with the same value,
 * timestamp and headers. Its key is the name of its stream. The layout is a durable format.
 */
public final class CombinedRecords {
    /** The header with the original event's pointer, as {@code scope/stream/segment:offset-length}. */
    public static final String ORIGIN = RecordTrailer.RESERVED_PREFIX + "origin";

    /** The header with the original record's key, if it has one. */
    public static final String ORIGIN_KEY = ORIGIN + ".key";

    /** Limits the copies of one append, which can be many times its size if its events are tiny. */
    public static final int MAX_BYTES = 32 << 20;

    /** The metadata of a copy, excluding the two names and what the original has. */
    private static final int FIXED_OVERHEAD_BYTES = 128;

    /** The copies of an append's events, in the format of a segment. */
    public record Copies(ByteBuf events, int count) {}

    private CombinedRecords() {}

    /** Returns an upper bound for the bytes by which a copy exceeds an event of a segment. */
    public static int overheadBytes(String segment) {
        return FIXED_OVERHEAD_BYTES + 2 * segment.length();
    }

    /**
     * Copies the events of an append, without changing its indexes.
     *
     * @param segment the qualified name of the segment to which they are appended
     * @param offset the segment offset of the first event
     * @param nowMillis the timestamp for events that are not records
     * @throws IllegalArgumentException if the bytes are not whole events, or their copies exceed a limit
     */
    public static Copies copy(ByteBuf append, String segment, long offset, long nowMillis) {
        ByteBuffer key = utf8(segment.substring(segment.indexOf('/') + 1, segment.lastIndexOf('/')));
        ByteBuf remaining = append.slice();
        ByteBuf copies = Unpooled.buffer(append.readableBytes() + overheadBytes(segment));
        int count = 0;
        for (; remaining.isReadable(); count++) {
            int start = remaining.readerIndex();
            ByteBuffer payload = nextPayload(remaining);
            String origin = segment + ':' + (offset + start) + '-' + (remaining.readerIndex() - start);
            RecordTrailer.Decoded record = RecordTrailer.decode(payload);
            ByteBuffer value = record == null ? payload : record.value();
            byte[] trailer = encodeTrailer(
                    record == null ? new RecordTrailer(false, nowMillis, null, List.of()) : record.trailer(),
                    key,
                    origin);
            EventFrames.write(copies, value, trailer);
            if (copies.readableBytes() > MAX_BYTES) {
                throw new IllegalArgumentException("the copies of these events for the combined stream exceed "
                        + (MAX_BYTES >> 20) + " MiB; append fewer events at a time");
            }
        }
        return new Copies(copies, count);
    }

    private static ByteBuffer nextPayload(ByteBuf events) {
        int start = events.readerIndex();
        long header = events.readableBytes() < EventFrames.HEADER_BYTES ? -1 : events.readLong();
        if (!EventFrames.isHeader(header) || header > events.readableBytes()) {
            throw new IllegalArgumentException("the event at byte " + start
                    + " is incomplete; write whole events, because the scope has a combined stream");
        }
        return events.readSlice((int) header).nioBuffer();
    }

    private static byte[] encodeTrailer(RecordTrailer original, ByteBuffer key, String origin) {
        List<RecordTrailer.Header> headers = new ArrayList<>(original.headers());
        // A record that was itself read from a combined stream must not keep that origin.
        headers.removeIf(header -> header.name().equals(ORIGIN) || header.name().equals(ORIGIN_KEY));
        headers.add(new RecordTrailer.Header(ORIGIN, utf8(origin)));
        if (original.key() != null) {
            headers.add(new RecordTrailer.Header(ORIGIN_KEY, original.key()));
        }
        try {
            return new RecordTrailer(original.isTombstone(), original.timestampMillis(), key, headers).encode();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("in the copy for the combined stream, " + e.getMessage(), e);
        }
    }

    private static ByteBuffer utf8(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }
}
