/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * Finds where an event ends, so that a part of a segment that is cut does not end in the middle of one. The bytes need not be
 * events: those of a byte stream may be cut anywhere.
 */
final class EventEnd {
    /** What has been read of the header at {@link #next}. */
    private final ByteBuf header = Unpooled.buffer(EventFrames.HEADER_BYTES, EventFrames.HEADER_BYTES);

    private long read;

    /** Where the next event begins, counted from the first byte. */
    private long next;

    private boolean isEvents = true;

    /** Takes bytes that follow those before; does not move their indexes. */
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
     * How many bytes to take of what is there: everything, or at least {@code enough}, up to the end of an event. Never less than
     * were added.
     */
    long cut(long all, long enough) {
        if (read < enough || (isEvents && next < read)) {
            return all;
        }
        return Math.min(all, isEvents ? next : read);
    }
}
