/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.MemoryBudget;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.Extents;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cache of what a partition has read from chunks, in blocks of a fixed size. The last block of a chunk may be shorter. When
 * the budget is used up, the least recently used block is evicted and its memory used again, unless a reply still refers to
 * it: fresh memory comes from the system, which clears it first.
 */
public final class BlockCache {
    private static final Logger LOG = LoggerFactory.getLogger(BlockCache.class);

    public static final int BLOCK_BYTES = 256 << 10;

    /** Blocks that each partition can always have: enough to read ahead for one reader. */
    public static final int OWN_BLOCKS = 8;

    private static final int BLOCK_BITS = Integer.numberOfTrailingZeros(Extents.MAX_CHUNK_BYTES / BLOCK_BYTES);

    /** A tick gives back this part, an eighth, of the blocks beyond the partition's fair share. */
    private static final int PART_GIVEN_BACK = 8;

    /**
     * A block in memory.
     *
     * @param from index of the first valid byte; above 0 only after a damaged range
     * @param chunk that it is a part of
     * @param sequential whether it was read for a reader that goes on from block to block
     */
    record Block(ByteBuf bytes, int from, Chunk chunk, boolean sequential) {}

    private final MemoryBudget budget;
    private final ByteBufAllocator allocator;
    private final Map<Long, Block> blocks = new LinkedHashMap<>(16, 0.75f, true);

    /** Blocks taken from the budget: those in the cache and those being filled. */
    private int held;

    private int refusals;

    public BlockCache(MemoryBudget budget, ByteBufAllocator allocator) {
        this.budget = budget;
        this.allocator = allocator;
        this.refusals = budget.refusals();
    }

    static long key(long chunk, int block) {
        return chunk << BLOCK_BITS | block;
    }

    /** Number of the last block of a chunk; 0 if it has none. */
    static int lastBlock(Chunk chunk) {
        return Math.max(0, chunk.length() - 1) / BLOCK_BYTES;
    }

    /** Whether a block is in memory. Unlike {@link #get} this does not count as a use of it. */
    boolean has(long key) {
        return blocks.containsKey(key);
    }

    @Nullable
    Block get(long key) {
        return blocks.get(key);
    }

    /**
     * Memory for one more block, to be given to {@link #put} or {@link #giveBack}; null if all blocks are being filled, or if
     * the process has no direct memory left.
     */
    @Nullable
    public ByteBuf take() {
        if (budget.take(held)) {
            held++;
            return allocate();
        }
        ByteBuf eldest = removeEldest();
        if (eldest == null || eldest.refCnt() == 1) {
            return eldest == null ? null : eldest.clear();
        }
        eldest.release();
        return allocate();
    }

    private @Nullable ByteBuf allocate() {
        try {
            return allocator.directBuffer(BLOCK_BYTES, BLOCK_BYTES);
        } catch (OutOfMemoryError e) {
            LOG.debug("There is no memory for another block", e);
            budget.giveBack(held);
            held--;
            return null;
        }
    }

    /** Keeps a block, in place of an earlier one. */
    void put(long key, Block block) {
        Block former = blocks.put(key, block);
        if (former != null) {
            giveBack(former.bytes);
        }
    }

    public void giveBack(ByteBuf block) {
        budget.giveBack(held);
        held--;
        block.release();
    }

    /**
     * Gives some blocks back if this partition has more than its fair share and others were refused theirs since the last
     * tick.
     */
    void tick() {
        int asked = budget.refusals();
        int surplus = asked == refusals ? 0 : held - budget.fairShare();
        refusals = asked;
        for (int left = (surplus + PART_GIVEN_BACK - 1) / PART_GIVEN_BACK; left > 0; left--) {
            ByteBuf eldest = removeEldest();
            if (eldest == null) {
                return;
            }
            giveBack(eldest);
        }
    }

    void release() {
        blocks.values().forEach(block -> giveBack(block.bytes));
        blocks.clear();
    }

    private @Nullable ByteBuf removeEldest() {
        Iterator<Block> eldest = blocks.values().iterator();
        if (!eldest.hasNext()) {
            return null;
        }
        ByteBuf bytes = eldest.next().bytes;
        eldest.remove();
        return bytes;
    }
}
