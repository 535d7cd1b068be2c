/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.log;

import io.headrace.engine.state.Layer;
import io.headrace.engine.state.StateBase;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoints of one partition, as one owner restores and takes them. A checkpoint consists of a snapshot, written as
 * one run of bytes, and all rows of the {@link #base}. It takes effect when the log's descriptor names it
 * ({@link PartitionLog#publish}). After a crash before that, the former checkpoints are still in force.
 *
 * <p>All methods are called on the owner's loop and never block.
 */
public interface PartitionCheckpoints {

    /**
     * Restores the base as it was at a checkpoint. May be called again, with another checkpoint, after it has failed.
     *
     * @param checkpoint null for a base without rows
     * @param restored receives the snapshot, empty if there is no checkpoint; the receiver releases it. Fails with CORRUPT
     *     if a part of the checkpoint is damaged or missing, and names that part; a damaged checkpoint is never taken for an
     *     empty one
     */
    void restore(@Nullable Checkpoint checkpoint, Callback<ByteBuf> restored);

    /** The rows below all layers. To be used once restored. */
    StateBase base();

    /**
     * Writes a layer into the base, for this owner only: another owner sees it once it is part of a checkpoint. After a
     * failure the base may have some of the layer's changes, and a layer with at least the same changes must be written
     * again.
     *
     * @param written fails with CORRUPT if the base is unlikely to take any more changes: the next owner gets a new one
     */
    void write(Layer layer, Callback<Done> written);

    /**
     * Stores a checkpoint durably: the snapshot, and the base with all layers that were written before this call, and with
     * none that is written afterwards. One at a time.
     *
     * @param frame the last frame that it contains
     * @param snapshot ownership passes to the store
     * @param saved fails with LOCAL if another owner may still be able to store one
     */
    void save(long frame, ByteBuf snapshot, Callback<Checkpoint> saved);

    /**
     * Called when the log's descriptor has changed: deletes the data that none of its checkpoints needs. A failure is logged
     * by the store, and a later owner tries again.
     *
     * @param kept the checkpoints that the descriptor names now
     * @param dropped the checkpoints that it no longer names
     */
    void published(List<Checkpoint> kept, List<Checkpoint> dropped);

    /** Whether a published checkpoint is known to be beyond repair. The owner then takes new ones until it has been replaced. */
    default boolean isCorrupt() {
        return false;
    }

    /** Releases everything, because the owner is gone. No callback is called afterwards. */
    void close();
}
