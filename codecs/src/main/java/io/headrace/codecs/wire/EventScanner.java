/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.headrace.codecs.record.RecordTrailer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Checks that bytes are whole events, and looks for reserved record headers. The bytes may arrive in pieces that end
 * anywhere. The scanner uses constant memory, and neither copies events nor allocates for them. Not thread-safe.
 *
 * <p>Metadata can be located only from the end of its event, when earlier pieces are gone. Metadata that spans pieces
 * therefore counts as reserved if it contains the reserved prefix anywhere, even in a key or header value.
 */
public final class EventScanner {
    private static final int FOOTER_BYTES = RecordTrailer.FOOTER_BYTES;
    private static final String PREFIX = RecordTrailer.RESERVED_PREFIX;

    private final boolean inspectsMetadata;
    private long scannedBytes;
    private long eventCount;
    private boolean isInvalid;
    private long reservedEventOffset = -1;

    // The current event.
    private long eventOffset;
    private long header;
    private int headerBytes;
    private int missingBytes;

    // The current event, if its payload spans pieces.
    private @Nullable ByteBuf splitFooter;
    private int matchedPrefixBytes;
    /** The distance from the last occurrence of the prefix to the end of the event. */
    private int prefixDistance;

    /** @param inspectsMetadata whether to look for reserved headers */
    public EventScanner(boolean inspectsMetadata) {
        this.inspectsMetadata = inspectsMetadata;
    }

    /** Scans the next piece without changing its indexes, and returns this scanner. */
    public EventScanner scan(ByteBuf piece) {
        int index = piece.readerIndex();
        int end = piece.writerIndex();
        scannedBytes += end - index;
        while (index < end && !isInvalid) {
            if (headerBytes < EventFrames.HEADER_BYTES) {
                index = scanHeader(piece, index, end);
            }
            if (headerBytes == EventFrames.HEADER_BYTES && !isInvalid) {
                index = scanPayload(piece, index, end);
            }
        }
        return this;
    }

    private int scanHeader(ByteBuf piece, int index, int end) {
        boolean isContiguous = headerBytes == 0 && end - index >= EventFrames.HEADER_BYTES;
        int count = isContiguous ? EventFrames.HEADER_BYTES : 1;
        header = isContiguous ? piece.getLong(index) : header << Byte.SIZE | piece.getUnsignedByte(index);
        headerBytes += count;
        if (headerBytes == EventFrames.HEADER_BYTES) {
            isInvalid = !EventFrames.isHeader(header);
            missingBytes = (int) header;
            matchedPrefixBytes = 0;
            prefixDistance = Integer.MAX_VALUE;
        }
        return index + count;
    }

    private int scanPayload(ByteBuf piece, int index, int end) {
        int count = Math.min(missingBytes, end - index);
        if (inspectsMetadata
                && reservedEventOffset < 0
                && header > FOOTER_BYTES
                && endsWithReservedHeader(piece, index, count)) {
            reservedEventOffset = eventOffset;
        }
        missingBytes -= count;
        if (missingBytes == 0) {
            eventCount++;
            eventOffset += EventFrames.HEADER_BYTES + header;
            headerBytes = 0;
        }
        return index + count;
    }

    private boolean endsWithReservedHeader(ByteBuf piece, int index, int count) {
        if (count == missingBytes && count >= FOOTER_BYTES) {
            int length = RecordTrailer.metadataLength(piece, index + count);
            int footer = index + count - FOOTER_BYTES;
            if (!fitsInEvent(length)) {
                return false;
            }
            if (footer - length >= index) {
                return RecordTrailer.hasReservedHeader(piece, footer - length, footer);
            }
        }
        ByteBuf footer = searchSplitPayload(piece, index, count);
        int length = count == missingBytes ? RecordTrailer.metadataLength(footer, FOOTER_BYTES) : -1;
        return fitsInEvent(length) && prefixDistance <= length + FOOTER_BYTES;
    }

    private boolean fitsInEvent(int metadataLength) {
        return metadataLength >= 0 && metadataLength <= header - FOOTER_BYTES;
    }

    /** Searches the bytes that may be metadata for the prefix, and returns the footer as far as it has arrived. */
    private ByteBuf searchSplitPayload(ByteBuf piece, int index, int count) {
        ByteBuf footer = splitFooter == null ? Unpooled.wrappedBuffer(new byte[FOOTER_BYTES]) : splitFooter;
        splitFooter = footer;
        for (int i = Math.max(0, missingBytes - FOOTER_BYTES - RecordTrailer.MAX_METADATA_BYTES); i < count; i++) {
            byte next = piece.getByte(index + i);
            int distance = missingBytes - i;
            if (distance <= FOOTER_BYTES) {
                footer.setByte(FOOTER_BYTES - distance, next);
            } else if (next != PREFIX.charAt(matchedPrefixBytes)) {
                // The first character occurs only once in the prefix, so no longer match can be under way.
                matchedPrefixBytes = next == PREFIX.charAt(0) ? 1 : 0;
            } else if (++matchedPrefixBytes == PREFIX.length()) {
                matchedPrefixBytes = 0;
                prefixDistance = distance + PREFIX.length() - 1;
            }
        }
        return footer;
    }

    /** Returns the total size of the pieces. */
    public long scannedBytes() {
        return scannedBytes;
    }

    /** Returns the number of complete events. */
    public long eventCount() {
        return eventCount;
    }

    /** Returns why the bytes so far are not whole events, or null if they are. The text quotes no payload. */
    public @Nullable String framingProblem() {
        if (eventOffset == scannedBytes) {
            return null;
        }
        String problem = isInvalid || headerBytes < EventFrames.HEADER_BYTES
                ? "has no valid header"
                : "announces " + header + " bytes, but has " + (header - missingBytes);
        return "the event at byte " + eventOffset + " " + problem
                + "; write whole events, because byte streams require the format values and READ_UPDATE";
    }

    /** Describes the first complete event that has a reserved header, or returns null if none was found. */
    public @Nullable String metadataProblem() {
        return reservedEventOffset < 0
                ? null
                : "the event at byte " + reservedEventOffset + " has a header that starts with \"" + PREFIX
                        + "\", which requires READ_UPDATE; remove the header";
    }
}
