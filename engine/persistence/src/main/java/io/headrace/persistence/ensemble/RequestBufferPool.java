/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the memory in which a bookie receives entries. Netty frees a chunk as soon as it is empty. A few entries fill one of
 * its default chunks, so a busy bookie would continuously map, zero and unmap memory. Thread-safe.
 */
final class RequestBufferPool {
    private static final int PAGE_BYTES = 8 << 10;

    /** A Netty pool cannot be closed, so a bookie that restarts in the same process must reuse it. */
    private static final Map<Integer, RequestBufferPool> BY_SIZE = new ConcurrentHashMap<>();

    private final PooledByteBufAllocator allocator;

    /** Keeps the first chunk from becoming empty. Further chunks are freed as usual. */
    @SuppressWarnings("UnusedVariable")
    private final ByteBuf anchor;

    private RequestBufferPool(int bytes) {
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

    /** Returns this process's pool with the given chunk size, which must be a power of two. */
    static RequestBufferPool of(int bytes) {
        return BY_SIZE.computeIfAbsent(bytes, RequestBufferPool::new);
    }

    ByteBufAllocator allocator() {
        return allocator;
    }

    /** Returns the direct memory that the pool holds, in bytes. */
    long bytes() {
        return allocator.metric().usedDirectMemory();
    }
}
