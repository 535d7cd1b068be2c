/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.Callback;
import io.headrace.tiering.compression.Compressor;
import io.netty.buffer.ByteBuf;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Encodes the entries of one log, and compresses them once its stored descriptor allows that. Confined to the owner's event loop. */
final class LedgerEntryEncoder {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerEntryEncoder.class);

    private final LogContext context;
    private final OwnedDescriptor owned;
    private final Compressor compressor;
    private boolean isUpgrading;
    private boolean hasWarned;

    LedgerEntryEncoder(LogContext context, OwnedDescriptor owned) {
        this.context = context;
        this.owned = owned;
        this.compressor = new Compressor(context.compression().policy());
    }

    /** Upgrades the descriptor if compression was enabled after the log was opened. The next call retries a failure. */
    void upgradeDescriptorIfNeeded() {
        if (!owned.current().allowsCompression()
                && !isUpgrading
                && context.compression().isEnabled()) {
            isUpgrading = true;
            owned.update(
                    LogDescriptor::withCompression,
                    Callback.of(done -> isUpgrading = false, cause -> isUpgrading = false));
        }
    }

    /** Takes ownership of a frame and returns its entry. Never fails, because a skipped entry would renumber all later frames. */
    ByteBuf encode(ByteBuf frame) {
        if (owned.current().allowsCompression()) {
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
        }
        context.compression().policy().recordUncompressed(frame.readableBytes());
        return frame;
    }
}
