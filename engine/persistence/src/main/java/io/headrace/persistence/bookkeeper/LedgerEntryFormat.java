/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.Frame;
import io.headrace.tiering.compression.CompressedBody;
import io.headrace.tiering.compression.Compressor;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.zip.DataFormatException;

/**
 * Converts between frames and ledger entries. An entry is either a {@link Frame}, whose version is 1, or a compressed frame:
 *
 * <pre>
 * i32 magic "HRFR" | u8 version (2) | {@link CompressedBody}
 * </pre>
 *
 * BookKeeper's digest covers the stored bytes, and its client verifies the digest before an entry reaches this class. The
 * caller keeps ownership of the arguments and releases the results.
 */
final class LedgerEntryFormat {
    private static final int MAGIC = 0x48524652;
    private static final int COMPRESSED_VERSION = 2;
    private static final int HEADER_BYTES = 5;

    private LedgerEntryFormat() {}

    /** Returns the entry for a frame, which is the frame itself unless the compressor shrinks it. */
    static ByteBuf encode(ByteBuf frame, Compressor compressor) {
        ByteBuf body = compressor.compress(frame);
        if (body == null) {
            return frame.retain();
        }
        try {
            return allocate(HEADER_BYTES + body.readableBytes())
                    .writeInt(MAGIC)
                    .writeByte(COMPRESSED_VERSION)
                    .writeBytes(body);
        } finally {
            body.release();
        }
    }

    /** Returns the size of an entry's frame without decompressing it. Fails like {@link #decode}. */
    static int frameBytes(ByteBuf entry) throws DataFormatException {
        return isCompressed(entry) ? CompressedBody.dataLength(body(entry), Frame.MAX_BYTES) : entry.readableBytes();
    }

    /**
     * Returns the frame of an entry.
     *
     * @throws DataFormatException if the entry is corrupt or expands beyond {@link Frame#MAX_BYTES}
     * @throws LogException if the entry has a newer format
     */
    static ByteBuf decode(ByteBuf entry) throws DataFormatException {
        if (!isCompressed(entry)) {
            return entry.retain();
        }
        ByteBuf frame = allocate(frameBytes(entry));
        try {
            CompressedBody.decode(body(entry), frame);
            return frame.retain();
        } finally {
            frame.release();
        }
    }

    private static boolean isCompressed(ByteBuf entry) {
        if (entry.readableBytes() < HEADER_BYTES || entry.getInt(entry.readerIndex()) != MAGIC) {
            return false;
        }
        int version = entry.getUnsignedByte(entry.readerIndex() + Integer.BYTES);
        if (version > COMPRESSED_VERSION) {
            throw LogException.newerFormat("the ledger entry has unsupported format version " + version);
        }
        return version == COMPRESSED_VERSION;
    }

    private static ByteBuf body(ByteBuf entry) {
        return entry.slice().skipBytes(HEADER_BYTES);
    }

    private static ByteBuf allocate(int bytes) {
        return PooledByteBufAllocator.DEFAULT.directBuffer(bytes, bytes);
    }
}
