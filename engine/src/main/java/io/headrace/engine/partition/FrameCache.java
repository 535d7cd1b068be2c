/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Caches frames in memory. Frames written by this owner remain in the slabs in which they were built (the tail cache).
 * Older frames read back from the log are cached separately, so that catch-up reads cannot evict the tail. Both caches
 * are bounded in bytes. The tail cache uses the partition's reserved slabs plus slabs borrowed from the node's budget.
 * A slab is evicted as a whole, and only after all its frames are committed.
 */
final class FrameCache {
    static final int SLAB_BYTES = 4 << 20;

    private static final class Slab {
        final ByteBuf memory;
        final long firstFrame;
        /** Views of consecutive frames. */
        final List<ByteBuf> frames = new ArrayList<>();

        Slab(ByteBuf memory, long firstFrame) {
            this.memory = memory;
            this.firstFrame = firstFrame;
        }

        long lastFrame() {
            return firstFrame + frames.size() - 1;
        }
    }

    private final ByteBufAllocator allocator;
    private final int reservedSlabs;
    private final MemoryBudget budget;
    private final long maxReadBytes;
    private final Deque<Slab> slabs = new ArrayDeque<>();
    private final Map<Long, ByteBuf> read = new LinkedHashMap<>(16, 0.75f, true);
    private long readBytes;

    /** Number of slabs borrowed from the budget. */
    private int borrowedSlabs;

    private int lastDenials;

    /** @param budget the shared budget for slabs beyond {@code tailBytes} */
    FrameCache(ByteBufAllocator allocator, long tailBytes, MemoryBudget budget, long maxReadBytes) {
        this.allocator = allocator;
        this.reservedSlabs = Math.toIntExact(tailBytes / SLAB_BYTES);
        this.budget = budget;
        this.maxReadBytes = maxReadBytes;
        this.lastDenials = budget.denials();
    }

    /** Returns the number of free bytes in the newest slab. */
    int remainingCapacity() {
        Slab slab = slabs.peekLast();
        return slab == null ? 0 : slab.memory.writableBytes();
    }

    /**
     * Adds a slab starting at {@code frame} and evicts old slabs above the limit. An evicted slab with no other
     * references is reused, because a new allocation of this size comes from the OS and must be zeroed first.
     */
    void addSlab(long frame, long committedFrame) {
        if (slabs.size() >= reservedSlabs + borrowedSlabs && budget.tryAcquire(borrowedSlabs)) {
            borrowedSlabs++;
        }
        ByteBuf memory = null;
        while (slabs.size() >= reservedSlabs + borrowedSlabs && canEvictOldest(committedFrame)) {
            ByteBuf oldest = slabs.removeFirst().memory;
            if (memory == null && oldest.refCnt() == 1) {
                memory = oldest.clear();
            } else {
                oldest.release();
            }
        }
        slabs.addLast(new Slab(memory == null ? allocator.directBuffer(SLAB_BYTES, SLAB_BYTES) : memory, frame));
    }

    /** Releases slabs above the fair share if another partition was denied a slab. */
    void tick(long committedFrame) {
        int denials = budget.denials();
        int surplus = denials == lastDenials ? 0 : borrowedSlabs - budget.fairShare();
        lastDenials = denials;
        for (int left = surplus; left > 0; left--) {
            if (slabs.size() > reservedSlabs + borrowedSlabs - 1) {
                if (!canEvictOldest(committedFrame)) {
                    return;
                }
                slabs.removeFirst().memory.release();
            }
            budget.release(borrowedSlabs--);
        }
    }

    /** Returns whether the oldest slab can be evicted. */
    private boolean canEvictOldest(long committedFrame) {
        return slabs.size() > 1 && slabs.getFirst().lastFrame() <= committedFrame;
    }

    /** Returns the buffer that holds the open frame. Its writer index is the append position. */
    ByteBuf slab() {
        return slabs.getLast().memory;
    }

    /** Registers the next sealed frame in the newest slab. The cache retains the slab, not {@code view}. */
    void add(long frame, ByteBuf view) {
        Slab slab = slabs.getLast();
        assert frame == slab.lastFrame() + 1 : "frame " + frame + " is out of sequence after " + slab.lastFrame();
        slab.frames.add(view);
    }

    /** Caches a frame read from the log. Ownership of {@code bytes} passes to the cache. */
    void addRead(long frame, ByteBuf bytes) {
        ByteBuf previous = read.put(frame, bytes);
        readBytes += bytes.readableBytes();
        if (previous != null) {
            readBytes -= previous.readableBytes();
            previous.release();
        }
        Iterator<ByteBuf> eldest = read.values().iterator();
        while (readBytes > maxReadBytes && read.size() > 1) {
            ByteBuf evicted = eldest.next();
            eldest.remove();
            readBytes -= evicted.readableBytes();
            evicted.release();
        }
    }

    @Nullable
    ByteBuf get(long frame) {
        ByteBuf tail = getFromTail(frame);
        return tail != null ? tail : read.get(frame);
    }

    /** Searches the slabs from newest to oldest; there are few slabs, and most lookups are for recent frames. */
    private @Nullable ByteBuf getFromTail(long frame) {
        Iterator<Slab> newestFirst = slabs.descendingIterator();
        while (newestFirst.hasNext()) {
            Slab slab = newestFirst.next();
            if (frame >= slab.firstFrame) {
                return frame <= slab.lastFrame() ? slab.frames.get((int) (frame - slab.firstFrame)) : null;
            }
        }
        return null;
    }

    long bytes() {
        return (long) slabs.size() * SLAB_BYTES + readBytes;
    }

    void release() {
        slabs.forEach(slab -> slab.memory.release());
        slabs.clear();
        while (borrowedSlabs > 0) {
            budget.release(borrowedSlabs--);
        }
        read.values().forEach(ByteBuf::release);
        read.clear();
        readBytes = 0;
    }
}
