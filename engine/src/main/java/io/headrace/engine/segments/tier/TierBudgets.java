/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.NodeBudget;

/**
 * The budgets for long-term storage that all partitions on a node share. They lower a partition's {@link TierOptions}
 * and {@link TierLimits} while other partitions use them.
 *
 * @param blocks bytes of cached chunk data
 * @param flushes bytes being gathered for or written to the storage
 * @param copies bytes of pooled copy buffers
 * @param backlog unflushed bytes; a partition at its limit flushes data regardless of age
 * @param openChunks the number of chunks open for writing
 */
public record TierBudgets(
        NodeBudget blocks, NodeBudget flushes, NodeBudget copies, NodeBudget backlog, NodeBudget openChunks) {
    /** Creates budgets that limit only the block cache, to at least one full fetch. */
    public static TierBudgets ofBlockCache(long bytes) {
        return new TierBudgets(
                new NodeBudget(Math.max(bytes, (long) BlockCache.GUARANTEED_BLOCKS * BlockCache.BLOCK_BYTES)),
                NodeBudget.UNLIMITED,
                NodeBudget.UNLIMITED,
                NodeBudget.UNLIMITED,
                NodeBudget.UNLIMITED);
    }
}
