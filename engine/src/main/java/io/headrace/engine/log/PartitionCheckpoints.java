/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.log;

import io.headrace.engine.state.Layer;
import io.headrace.engine.state.StateBase;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Saves and restores a partition's checkpoints on behalf of one owner. A checkpoint consists of a snapshot, written as
 * one byte sequence, and all rows of the {@link #base}. It takes effect when it is published in the log descriptor
 * ({@link PartitionLog#publish}); after an earlier crash, the previous checkpoints remain valid.
 *
 * <p>All methods are called on the owner's event loop and never block.
 */
public interface PartitionCheckpoints {

    /**
     * Restores the base from a checkpoint. After a failure, this method may be called again with another checkpoint.
     *
     * @param checkpoint the checkpoint, or null for an empty base
     * @param restored receives the snapshot (empty if there is no checkpoint) and must release it. Fails with CORRUPT,
     *     identifying the affected part, if any part is corrupt or missing; a corrupt checkpoint is never treated as
     *     empty
     */
    void restore(@Nullable Checkpoint checkpoint, Callback<ByteBuf> restored);

    /** Names the published checkpoint that precedes the restored one, so that it is verified until it is replaced. */
    default void setFallback(Checkpoint fallback) {}

    /** Returns the rows beneath all layers. Valid only after {@link #restore} has completed. */
    StateBase base();

    /**
     * Writes a layer to the base. The changes are not visible to other owners until they are part of a checkpoint. A
     * failed write may be partially applied and must be retried with a layer that contains at least the same changes.
     *
     * @param written fails with CORRUPT if the base is unlikely to accept further writes; the next owner gets a new
     *     base
     */
    void write(Layer layer, Callback<Done> written);

    /**
     * Durably stores a checkpoint consisting of the snapshot and the base, including exactly the layers written before
     * this call. Only one save may be in progress at a time.
     *
     * @param frame the last frame included in the checkpoint
     * @param snapshot the snapshot; ownership passes to the store
     * @param saved fails with LOCAL if another owner may still be able to store a checkpoint
     */
    void save(long frame, ByteBuf snapshot, Callback<Checkpoint> saved);

    /**
     * Deletes unreferenced checkpoint data after the log descriptor has changed. Failures are logged, and a later owner
     * retries the deletion.
     *
     * @param kept the checkpoints now listed in the descriptor
     * @param dropped the checkpoints removed from the descriptor
     */
    void published(List<Checkpoint> kept, List<Checkpoint> dropped);

    /** Checks that the files of the current checkpoints exist, and updates {@link #needsReplacement}. Storage errors are ignored. */
    default void findMissingFiles(Runnable done) {
        done.run();
    }

    /**
     * Returns whether a published checkpoint is known to be irreparably corrupt, or is being erased. If so, the owner
     * takes new checkpoints until it is replaced.
     */
    default boolean needsReplacement() {
        return false;
    }

    /**
     * Returns the last frame of the newest checkpoint in long-term storage: 0 if the partition has no checkpoint, -1 if
     * even the restored one may not be there yet, and {@link Long#MAX_VALUE} if checkpoints never get there.
     *
     * @param published the checkpoints in the log descriptor, newest first
     */
    default long rebuildFrame(List<Checkpoint> published) {
        return published.isEmpty() ? 0 : published.get(0).frame();
    }

    /** Releases all resources. No callbacks are invoked afterwards. */
    void close();
}
