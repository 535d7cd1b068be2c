/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.NodeBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Pools memory for large, short-lived copies. Buffers are sliced sequentially from blocks, and a block is reused once
 * all of its slices are released. A regular allocator would return such large buffers to the OS, which zeroes them on
 * each allocation. Buffers must be allocated on one event loop and may be released on any thread.
 */
final class CopyBufferPool {
    static final int BLOCK_BYTES = 4 << 20;

    /** Limits the pool size, since even a tiny copy pins a whole block. Further copies use the allocator. */
    static final int MAX_BLOCKS = 16;

    /** A smaller copy does not justify a first block, since hundreds of partitions may each flush a few bytes. */
    static final int MIN_FIRST_COPY_BYTES = 64 << 10;

    /** Blocks are released after the pool has been idle for this long. */
    private static final long IDLE_MILLIS = 5_000;

    private final ByteBufAllocator allocator;
    private final NodeBudget.Share share;
    private final List<ByteBuf> blocks = new ArrayList<>();
    private @Nullable ByteBuf currentBlock;
    private boolean used;
    private long idleSince;

    CopyBufferPool(ByteBufAllocator allocator, NodeBudget budget) {
        this.share = budget.newShare((long) MAX_BLOCKS * BLOCK_BYTES);
        this.allocator = allocator;
    }

    /** Returns an empty buffer of {@code size} bytes, which the caller must release. */
    ByteBuf buffer(int size) {
        if (size > BLOCK_BYTES || (blocks.isEmpty() && size < MIN_FIRST_COPY_BYTES)) {
            return allocator.directBuffer(size, size);
        }
        used = true;
        ByteBuf block = currentBlock;
        if (block == null || block.writableBytes() < size) {
            block = acquireBlock();
            if (block == null) {
                return allocator.directBuffer(size, size);
            }
            currentBlock = block;
        }
        int start = block.writerIndex();
        block.writerIndex(start + size);
        return block.retainedSlice(start, size).clear();
    }

    /** Returns an empty block, or null if the pool is exhausted. */
    private @Nullable ByteBuf acquireBlock() {
        for (ByteBuf block : blocks) {
            if (block.refCnt() == 1) {
                return block.clear();
            }
        }
        if (share.remaining() < BLOCK_BYTES) {
            return null;
        }
        ByteBuf fresh = allocator.directBuffer(BLOCK_BYTES, BLOCK_BYTES);
        blocks.add(fresh);
        share.setUsed(bytes());
        return fresh;
    }

    /** Releases the blocks if the idle timeout has elapsed. */
    void tick(long now) {
        if (used || blocks.isEmpty()) {
            used = false;
            idleSince = now;
        } else if (now - idleSince >= IDLE_MILLIS) {
            release();
        }
    }

    /** Releases all blocks. Their memory is freed when the last copy is released. */
    void release() {
        blocks.forEach(ByteBuf::release);
        blocks.clear();
        share.setUsed(0);
        currentBlock = null;
    }

    /** Returns the total size of the allocated blocks in bytes. */
    long bytes() {
        return (long) blocks.size() * BLOCK_BYTES;
    }
}
