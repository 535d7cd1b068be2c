/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * Tracks event boundaries so that a segment range is never split inside an event. Byte stream data has no event framing
 * and may be split anywhere.
 */
final class EventEnd {
    /** The partially read header at {@link #next}. */
    private final ByteBuf header = Unpooled.buffer(EventFrames.HEADER_BYTES, EventFrames.HEADER_BYTES);

    private long read;

    /** The offset of the next event, relative to the first byte. */
    private long next;

    private boolean isEvents = true;

    /** Scans the next bytes without modifying the buffer's indexes. */
    void add(ByteBuf bytes) {
        long end = read + bytes.readableBytes();
        while (isEvents && next + header.readableBytes() < end) {
            int from = (int) (next + header.readableBytes() - read);
            int count = Math.min(header.writableBytes(), bytes.readableBytes() - from);
            header.writeBytes(bytes, bytes.readerIndex() + from, count);
            if (header.readableBytes() == EventFrames.HEADER_BYTES) {
                int length = header.getInt(4);
                isEvents = header.getInt(0) == 0 && length >= 0;
                next += EventFrames.HEADER_BYTES + length;
                header.clear();
            }
        }
        read = end;
    }

    /**
     * Returns the number of bytes to copy: either {@code all}, or at least {@code enough} bytes ending at an event
     * boundary. The result is never less than the number of bytes scanned.
     */
    long cut(long all, long enough) {
        if (read < enough || (isEvents && next < read)) {
            return all;
        }
        return Math.min(all, isEvents ? next : read);
    }
}
