/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.record;

import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;

/**
 * Searches one event for other {@linkplain EventFrames events}, in linear time and constant memory. An event that was
 * stored incompletely contains the events that were appended after it. Its header can be incomplete too, so a nested
 * header may start at its second byte, or even in the previous event. Not thread-safe.
 */
public final class NestedEventScanner {
    /** The kind of nested event to report. */
    public enum Search {
        /** Reports nothing. */
        NONE,

        /** Reports the footer of another record, which is rare in other data. */
        RECORDS,

        /** Reports every header of an event that would fit. Binary data often matches. */
        EVENTS
    }

    private final Search search;

    /** The number of unread payload bytes. */
    private long remaining;

    /** The last eight bytes, and the four before them. */
    private long window;

    private int beforeWindow;
    private boolean hasHeaderOfLastRecord;

    /** @param length the payload length from the event's header, in bytes */
    public NestedEventScanner(Search search, int length) {
        this.search = search;
        this.remaining = length;
        this.window = length;
    }

    /**
     * Consumes the next part of the payload, and leaves any bytes after the event in the buffer.
     *
     * @return whether a nested event was found, in which case the scanner must not be used again
     */
    public boolean scan(ByteBuf bytes) {
        while (remaining > 0 && bytes.isReadable()) {
            beforeWindow = (beforeWindow << Byte.SIZE) | (int) (window >>> (Long.SIZE - Byte.SIZE));
            window = (window << Byte.SIZE) | bytes.readUnsignedByte();
            remaining--;
            if (matches()) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the whole payload has been scanned. */
    public boolean isFinished() {
        return remaining == 0;
    }

    private boolean matches() {
        if (window >= 0 && window <= remaining) {
            hasHeaderOfLastRecord |= window == remaining && window >= RecordTrailer.MIN_BYTES;
            return search == Search.EVENTS;
        }
        // A footer at the end normally belongs to the event itself.
        return search == Search.RECORDS
                && RecordTrailer.isFooter(beforeWindow, (int) window)
                && (remaining > 0 || hasHeaderOfLastRecord);
    }
}
