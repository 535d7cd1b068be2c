/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.tiering.compression.Compressor;
import io.netty.buffer.ByteBuf;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compresses the entries of one log. Confined to the owner's event loop. */
final class LedgerEntryEncoder {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerEntryEncoder.class);

    private final LogContext context;
    private final Compressor compressor;
    private boolean hasWarned;

    LedgerEntryEncoder(LogContext context) {
        this.context = context;
        this.compressor = new Compressor(context.compression());
    }

    /** Takes ownership of a frame and returns its entry. Never fails, because a skipped entry would renumber all later frames. */
    ByteBuf encode(ByteBuf frame) {
        try {
            ByteBuf entry = LedgerEntryFormat.encode(frame, compressor);
            frame.release();
            return entry;
        } catch (RuntimeException | OutOfMemoryError | LinkageError e) {
            if (!hasWarned) {
                hasWarned = true;
                LOG.warn("Failed to compress a frame of log {}, storing it uncompressed", context.partition(), e);
            }
        }
        context.compression().recordUncompressed(frame.readableBytes());
        return frame;
    }
}
