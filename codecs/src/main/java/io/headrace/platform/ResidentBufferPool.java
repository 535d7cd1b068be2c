/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.platform;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A pool for large, short-lived buffers, whose first chunk stays allocated. Netty frees a chunk as soon as it is empty. A few
 * such buffers fill one of its default chunks, so a busy process would continuously map, zero and unmap memory. Thread-safe.
 */
public final class ResidentBufferPool {
    private static final int PAGE_BYTES = 8 << 10;

    /** A Netty pool cannot be closed, so a component that restarts in the same process must reuse it. */
    private static final Map<Integer, ResidentBufferPool> BY_SIZE = new ConcurrentHashMap<>();

    private final PooledByteBufAllocator allocator;

    /** Keeps the first chunk from becoming empty. Further chunks are freed as usual. */
    @SuppressWarnings("UnusedVariable")
    private final ByteBuf anchor;

    private ResidentBufferPool(int bytes) {
        int order = Integer.numberOfTrailingZeros(bytes / PAGE_BYTES);
        allocator = new PooledByteBufAllocator(
                /* preferDirect= */ true,
                /* nHeapArena= */ 0,
                /* nDirectArena= */ 1,
                PAGE_BYTES,
                order,
                PooledByteBufAllocator.defaultSmallCacheSize(),
                PooledByteBufAllocator.defaultNormalCacheSize(),
                /* useCacheForAllThreads= */ false);
        anchor = allocator.directBuffer(1);
    }

    /** Returns this process's pool with the given chunk size in bytes, which must be a power of two. */
    public static ResidentBufferPool of(int bytes) {
        return BY_SIZE.computeIfAbsent(bytes, ResidentBufferPool::new);
    }

    public ByteBufAllocator allocator() {
        return allocator;
    }

    /** Returns the direct memory that the pool holds, in bytes. */
    long bytes() {
        return allocator.metric().usedDirectMemory();
    }
}
