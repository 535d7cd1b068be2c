/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.ExtentList;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches a partition's chunk data in fixed-size blocks; the last block of a chunk may be shorter. When the budget is
 * exhausted, the least recently used block is evicted. Its memory is reused unless a reply still references it, which
 * avoids the cost of the OS zeroing new memory.
 */
public final class BlockCache {
    private static final Logger LOG = LoggerFactory.getLogger(BlockCache.class);

    public static final int BLOCK_BYTES = 256 << 10;

    /** Number of blocks guaranteed to a partition while it is being read, enough for one full fetch. */
    public static final int GUARANTEED_BLOCKS = 8;

    private static final int BLOCK_BITS = Integer.numberOfTrailingZeros(ExtentList.MAX_CHUNK_BYTES / BLOCK_BYTES);

    /** Each tick releases an eighth of the blocks in excess of the partition's limit. */
    private static final int RELEASE_DIVISOR = 8;

    /** Number of ticks without a read after which {@link #GUARANTEED_BLOCKS} no longer applies. */
    private static final int GUARANTEE_TICKS = 10;

    /**
     * A cached block.
     *
     * @param from the index of the first valid byte; nonzero only after a damaged range
     * @param sequential whether the block was fetched for a sequential reader
     */
    record Block(ByteBuf bytes, int from, boolean sequential) {}

    private final NodeBudget.Share share;
    private final ByteBufAllocator allocator;
    private final Map<Long, Block> blocks = new LinkedHashMap<>(16, 0.75f, true);

    /** Keys of the cached blocks that have been read at least once. */
    private final Set<Long> read = new HashSet<>();

    /** Number of blocks acquired from the budget, whether cached or being filled. */
    private int held;

    private long ticksSinceRead;

    public BlockCache(NodeBudget budget, ByteBufAllocator allocator) {
        this.share = budget.newShare();
        this.allocator = allocator;
    }

    static long key(long chunk, int block) {
        return chunk << BLOCK_BITS | block;
    }

    /** Returns the index of a chunk's last block, or 0 if the chunk is empty. */
    static int lastBlock(Chunk chunk) {
        return Math.max(0, chunk.length() - 1) / BLOCK_BYTES;
    }

    /** Returns whether a block is cached. Unlike {@link #get}, does not update the LRU order. */
    boolean contains(long key) {
        return blocks.containsKey(key);
    }

    @Nullable
    Block get(long key) {
        ticksSinceRead = 0;
        Block block = blocks.get(key);
        if (block != null) {
            read.add(key);
        }
        return block;
    }

    /** Marks a block as recently used, if it is cached, without counting it as read. */
    void touch(long key) {
        var unused = blocks.get(key);
    }

    /**
     * Returns whether the blocks that are unread or being filled would still fit into half of the cache after another
     * fetch. Beyond that, readers would evict each other's read-ahead.
     */
    boolean hasRoomForReadAhead() {
        int unread = held - read.size();
        return unread + ChunkFetcher.MAX_FETCH_BLOCKS <= maxBlocks() / 2;
    }

    /**
     * Acquires a block buffer, which must be passed to {@link #put} or {@link #releaseBlock}. Returns null if all blocks
     * are being filled or direct memory is exhausted.
     */
    @Nullable
    public ByteBuf acquireBlock() {
        ticksSinceRead = 0;
        if (held < maxBlocks()) {
            setHeld(held + 1);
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
            LOG.debug("Failed to allocate a cache block", e);
            setHeld(held - 1);
            return null;
        }
    }

    /** Caches a block, replacing any previous entry. */
    void put(long key, Block block) {
        Block previous = blocks.put(key, block);
        if (previous != null) {
            releaseBlock(previous.bytes);
        }
    }

    public void releaseBlock(ByteBuf block) {
        setHeld(held - 1);
        block.release();
    }

    /** Releases some blocks if this partition exceeds its limit. */
    void tick() {
        ticksSinceRead++;
        long surplus = held - maxBlocks();
        for (long left = (surplus + RELEASE_DIVISOR - 1) / RELEASE_DIVISOR; left > 0; left--) {
            ByteBuf eldest = removeEldest();
            if (eldest == null) {
                return;
            }
            releaseBlock(eldest);
        }
    }

    void release() {
        blocks.values().forEach(block -> releaseBlock(block.bytes));
        blocks.clear();
        read.clear();
        share.close();
    }

    private long maxBlocks() {
        return Math.max(ticksSinceRead < GUARANTEE_TICKS ? GUARANTEED_BLOCKS : 0, share.limit() / BLOCK_BYTES);
    }

    private void setHeld(int count) {
        held = count;
        share.setUsed((long) count * BLOCK_BYTES);
    }

    private @Nullable ByteBuf removeEldest() {
        Iterator<Map.Entry<Long, Block>> eldest = blocks.entrySet().iterator();
        if (!eldest.hasNext()) {
            return null;
        }
        Map.Entry<Long, Block> entry = eldest.next();
        ByteBuf bytes = entry.getValue().bytes;
        read.remove(entry.getKey());
        eldest.remove();
        return bytes;
    }
}
