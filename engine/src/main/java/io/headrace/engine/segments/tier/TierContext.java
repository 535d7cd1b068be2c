/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.MemoryBudget;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkStorage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The dependencies that a {@code segments} partition needs to use long-term storage.
 *
 * @param partition the partition name, used to name the chunk directory
 * @param storage the storage shared by all partitions, or null to keep data in the log; null is an error if data has
 *     already been flushed
 * @param loop the partition's event loop, on which storage responses are delivered
 * @param submitter submits a command to this partition, in a separate turn and without a reply
 * @param blocks the block cache budget shared by all partitions
 * @param status receives the current status on the event loop several times per second
 */
public record TierContext(
        String partition,
        @Nullable ChunkStorage storage,
        CallbackExecutor loop,
        Consumer<SegmentCommand> submitter,
        TierOptions options,
        MemoryBudget blocks,
        Consumer<TierStatus> status) {

    /** Creates a block cache budget that guarantees each partition enough memory for one reader's read-ahead. */
    public static MemoryBudget blocks(long bytes, int partitions) {
        return new MemoryBudget(BlockCache.GUARANTEED_BLOCKS, bytes / BlockCache.BLOCK_BYTES, partitions);
    }
}
