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
 * are bounded by the node's budgets, and are released when the partition is idle. A slab is evicted as a whole, and
 * only after all its frames are committed.
 */
final class FrameCache {
    /** Size of the first slab. Each further slab is twice as large, up to {@link #SLAB_BYTES}. */
    static final int MIN_SLAB_BYTES = 16 << 10;

    static final int SLAB_BYTES = 4 << 20;

    /** A cache is released after this many ticks without activity. By then, written data has normally been tiered. */
    static final int IDLE_TICKS = 1_200;

    /** Number of ticks for which loaded frames may exceed the budget, so that their readers can make progress. */
    static final int READ_GRACE_TICKS = 10;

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
    private final NodeBudget.Share tailShare;
    private final NodeBudget.Share readShare;
    private final Deque<Slab> slabs = new ArrayDeque<>();
    private final Map<Long, ByteBuf> read = new LinkedHashMap<>(16, 0.75f, true);
    private long readBytes;
    private long tailBytes;
    private long loadedBytes;
    private long ticksSinceWrite;
    private long ticksSinceLoad;
    private long ticksSinceRead;

    FrameCache(ByteBufAllocator allocator, NodeBudget.Share tailShare, NodeBudget.Share readShare) {
        this.allocator = allocator;
        this.tailShare = tailShare;
        this.readShare = readShare;
    }

    /** Returns the number of free bytes in the newest slab. */
    int remainingCapacity() {
        Slab slab = slabs.peekLast();
        return slab == null ? 0 : slab.memory.writableBytes();
    }

    /**
     * Adds a slab of at least {@code minBytes} starting at {@code frame}, and evicts old slabs above the limit. An
     * evicted slab with no other references is reused, because a large allocation comes from the OS and must be zeroed first.
     */
    void addSlab(long frame, int minBytes, long committedFrame) {
        long limit = tailShare.limit();
        int size = Math.max(minBytes, nextSlabBytes(limit));
        ByteBuf memory = null;
        while (tailBytes + size > limit && canEvictOldest(committedFrame, true)) {
            ByteBuf oldest = removeOldest();
            if (memory == null && oldest.refCnt() == 1 && oldest.capacity() == size) {
                memory = oldest.clear();
            } else {
                oldest.release();
            }
        }
        slabs.addLast(new Slab(memory == null ? allocator.directBuffer(size, size) : memory, frame));
        tailBytes += size;
        tailShare.setUsed(tailBytes);
    }

    /** Doubles the slab size as long as two slabs fit within the limit. */
    private int nextSlabBytes(long limit) {
        long doubled = slabs.isEmpty() ? 0 : 2L * slab().capacity();
        long size = Math.min(SLAB_BYTES, Math.min(doubled, limit / 2));
        return (int) Math.max(MIN_SLAB_BYTES, Long.highestOneBit(size));
    }

    /**
     * Releases memory that other partitions need or that this one no longer uses.
     *
     * @param hasOpenFrame whether the newest slab holds records that are not sealed yet
     */
    void tick(long committedFrame, boolean hasOpenFrame) {
        long limit = ++ticksSinceWrite >= IDLE_TICKS ? 0 : tailShare.limit();
        while (tailBytes > limit && canEvictOldest(committedFrame, hasOpenFrame)) {
            removeOldest().release();
        }
        tailShare.setUsed(tailBytes);
        ticksSinceRead++;
        if (++ticksSinceLoad >= READ_GRACE_TICKS) {
            trimRead(ticksSinceRead >= IDLE_TICKS ? 0 : readShare.limit());
        }
    }

    private boolean canEvictOldest(long committedFrame, boolean keepNewest) {
        return slabs.size() > (keepNewest ? 1 : 0) && slabs.getFirst().lastFrame() <= committedFrame;
    }

    private ByteBuf removeOldest() {
        ByteBuf oldest = slabs.removeFirst().memory;
        tailBytes -= oldest.capacity();
        return oldest;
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
        ticksSinceWrite = 0;
    }

    /** Caches a frame read from the log. Ownership of {@code bytes} passes to the cache. */
    void addRead(long frame, ByteBuf bytes) {
        ByteBuf previous = read.put(frame, bytes);
        readBytes += bytes.readableBytes();
        loadedBytes += bytes.readableBytes();
        if (previous != null) {
            readBytes -= previous.readableBytes();
            previous.release();
        }
        ticksSinceLoad = 0;
        ticksSinceRead = 0;
        trimRead(Math.max(readLimit(), bytes.readableBytes()));
    }

    /** Returns the current size limit of the tail cache in bytes. */
    long tailLimit() {
        return tailShare.limit();
    }

    /** Returns the current size limit of the read cache in bytes, which is enough for at least two reads. */
    long readLimit() {
        return Math.max(2L * Partition.READ_AHEAD_BYTES, readShare.limit());
    }

    private void trimRead(long limit) {
        while (readBytes > limit) {
            Iterator<ByteBuf> eldest = read.values().iterator();
            ByteBuf evicted = eldest.next();
            eldest.remove();
            readBytes -= evicted.readableBytes();
            evicted.release();
        }
        readShare.setUsed(readBytes);
    }

    @Nullable
    ByteBuf get(long frame) {
        ByteBuf tail = getFromTail(frame);
        if (tail != null) {
            return tail;
        }
        ByteBuf loaded = read.get(frame);
        if (loaded != null) {
            ticksSinceRead = 0;
        }
        return loaded;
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

    /** Returns the total size of the frames that have been read from the log. */
    long loadedBytes() {
        return loadedBytes;
    }

    long bytes() {
        return tailBytes + readBytes;
    }

    void release() {
        slabs.forEach(slab -> slab.memory.release());
        slabs.clear();
        tailBytes = 0;
        tailShare.close();
        readShare.close();
        read.values().forEach(ByteBuf::release);
        read.clear();
        readBytes = 0;
    }
}
