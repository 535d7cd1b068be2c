/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.NodeBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BlockCacheTest {
    @Test
    void usesFreeBudgetAndGuaranteesReadAheadWithoutIt() {
        NodeBudget budget = new NodeBudget(40L * BlockCache.BLOCK_BYTES);
        BlockCache cache = new BlockCache(budget, UnpooledByteBufAllocator.DEFAULT);
        assertThat(availableBlocks(cache)).isEqualTo(40);
        assertThat(budget.used()).isZero();
        for (int i = 0; i < 40; i++) {
            budget.newShare().setUsed(BlockCache.BLOCK_BYTES);
        }
        assertThat(availableBlocks(cache)).isEqualTo(BlockCache.GUARANTEED_BLOCKS);
    }

    private static int availableBlocks(BlockCache cache) {
        List<ByteBuf> blocks = new ArrayList<>();
        for (ByteBuf block = cache.acquireBlock(); block != null; block = cache.acquireBlock()) {
            blocks.add(block);
        }
        blocks.forEach(cache::releaseBlock);
        return blocks.size();
    }
}
