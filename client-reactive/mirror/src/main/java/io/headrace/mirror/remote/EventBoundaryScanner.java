/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.remote;

import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * Tracks event boundaries so that a segment range is never split inside an event. Byte stream data has no event framing
 * and may be split anywhere.
 */
final class EventBoundaryScanner {
    /** The partially read header at {@link #nextEventOffset}. */
    private final ByteBuf header = Unpooled.buffer(EventFrames.HEADER_BYTES, EventFrames.HEADER_BYTES);

    private long scannedBytes;

    /** The offset of the next event, relative to the first byte. */
    private long nextEventOffset;

    private boolean hasEventFraming = true;

    /** Scans the next bytes without modifying the buffer's indexes. */
    void scan(ByteBuf bytes) {
        long end = scannedBytes + bytes.readableBytes();
        while (hasEventFraming && nextEventOffset + header.readableBytes() < end) {
            int from = (int) (nextEventOffset + header.readableBytes() - scannedBytes);
            int count = Math.min(header.writableBytes(), bytes.readableBytes() - from);
            header.writeBytes(bytes, bytes.readerIndex() + from, count);
            if (header.readableBytes() == EventFrames.HEADER_BYTES) {
                int length = header.getInt(4);
                hasEventFraming = header.getInt(0) == 0 && length >= 0;
                nextEventOffset += EventFrames.HEADER_BYTES + length;
                header.clear();
            }
        }
        scannedBytes = end;
    }

    /**
     * Returns the number of bytes to copy: either {@code totalBytes}, or at least {@code minBytes} bytes ending at an event
     * boundary. The result is never less than the number of bytes scanned.
     */
    long splitOffset(long totalBytes, long minBytes) {
        if (scannedBytes < minBytes || (hasEventFraming && nextEventOffset < scannedBytes)) {
            return totalBytes;
        }
        return Math.min(totalBytes, hasEventFraming ? nextEventOffset : scannedBytes);
    }
}
