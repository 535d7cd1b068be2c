/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.log;

import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A partition's log, opened by one owner. Frames are numbered consecutively from 1 for the lifetime of the partition,
 * across owners and ledgers. All methods are called on the owner's event loop and never block.
 *
 * <p>An append failure is fatal: no later append by this owner may succeed, and the owner must discard its state and
 * reopen the log.
 */
public interface PartitionLog {
    /** The number of retained checkpoints: the newest, and a fallback in case it is corrupt. */
    int MAX_CHECKPOINTS = 2;

    /** Returns this owner's epoch, which is at least 1 and greater than that of any previous owner. */
    long epoch();

    /** Returns the number of the oldest readable frame, or {@link #nextFrame()} if the log is empty. */
    long firstFrame();

    /**
     * Returns the number of the next frame to append. Determined when the log is opened and advanced by
     * {@link #append}.
     */
    long nextFrame();

    /**
     * Returns up to {@value #MAX_CHECKPOINTS} checkpoints to recover from, newest first. If one is corrupt, recovery
     * falls back to the next. An empty list means that the whole log must be replayed.
     */
    List<Checkpoint> checkpoints();

    /**
     * Appends a frame. Appends may complete in any order; a frame is durable once its append and all earlier appends
     * have completed.
     *
     * @param frame the frame number; must equal {@link #nextFrame()}
     * @param bytes the encoded frame, at most {@link io.headrace.engine.partition.Frame#MAX_BYTES}; ownership passes to
     *     the log
     */
    void append(long frame, ByteBuf bytes, Callback<Done> appended);

    /**
     * Returns the size in bytes below which a frame should keep filling while another append is in flight. A log with
     * a high fixed cost per append returns the size that amortizes it.
     */
    default int minPipelinedBytes() {
        return 0;
    }

    /**
     * Returns the failure that prevents further appends, or null if none is known. This lets an idle owner detect the
     * failure, which is also reported to append callbacks.
     */
    default @Nullable LogException failure() {
        return null;
    }

    /**
     * Reads consecutive frames starting at {@code frame}: as many as fit in {@code maxBytes}, but at least one. Only
     * durable frames may be read.
     *
     * @param read receives the encoded frames and must release them. Fails with {@link LogException.Kind#CORRUPT} if an
     *     expected frame is missing or corrupt
     */
    void read(long frame, int maxBytes, Callback<List<ByteBuf>> read);

    /**
     * Returns whether {@link #read} verifies every byte of a frame against a checksum that is at least as strong as
     * CRC32C, in the buffer that it returns. If so, only recovery also verifies the frame's own checksum.
     */
    default boolean verifiesChecksums() {
        return false;
    }

    /**
     * Replaces the published checkpoints by compare-and-set. The next owner recovers from the first one in the list.
     *
     * @param checkpoints 1 to {@value #MAX_CHECKPOINTS} checkpoints, newest first
     * @param published fails with {@link LogException.Kind#FENCED} if this owner has been replaced
     */
    void publish(List<Checkpoint> checkpoints, Callback<Done> published);

    /** Allows frames below {@code frame} to be deleted. Storage is freed lazily, in whole ledgers. */
    void truncate(long frame, Callback<Done> truncated);

    /**
     * Returns the frame below which space must be reclaimed because the log nears its budget, or 0 if the log has
     * free space or no budget. The owner should move data out of those frames promptly and call {@link #truncate}.
     */
    default long reclaimBelow() {
        return 0;
    }

    /** Closes the log without waiting for in-flight appends. No callbacks are invoked afterwards. */
    void close();
}
