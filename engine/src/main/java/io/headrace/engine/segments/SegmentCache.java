/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.NodeBudget;
import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Caches segments in memory: all segments in use, plus recently used ones up to the capacity. Dirty segments are written to
 * their rows before eviction and before each checkpoint. The cache contents never affect records or replies.
 */
final class SegmentCache {
    /** Measured heap usage in bytes of a segment with a few pieces and attributes, including its map entries. */
    static final long SEGMENT_BYTES = 1024;

    /** An unused segment is evicted after one or two of these periods. */
    static final long IDLE_MILLIS = 150_000;

    /** Hash tables never shrink, so they are replaced when they hold this fraction of their peak. */
    private static final int SHRINK_DIVISOR = 16;

    private static final int NAME_BYTES = 64;
    private static final int PIECE_BYTES = 16;
    private static final int TIME_BYTES = 16;
    private static final int ATTRIBUTE_BYTES = 48;
    private static final int INCLUDED_ENTRIES = 4;

    private final NodeBudget.Share share;
    private final DirtySegmentTracker dirty;
    private Map<String, Segment> byName = new HashMap<>();
    private LongObjectMap<Segment> byId = new LongObjectHashMap<>();
    private @Nullable Segment oldest;
    private @Nullable Segment newest;
    private long bytes;
    private int peakCount;

    /** Remains 0 during replay, so that the segments loaded by it are evicted soon afterwards. */
    private long nowMillis;

    /** @param share sets the size in bytes above which idle segments are evicted; at least one segment is always kept */
    SegmentCache(SegmentRows rows, NodeBudget.Share share) {
        this.share = share;
        this.dirty = new DirtySegmentTracker(rows, count(share.limit()));
    }

    private static int count(long bytes) {
        return (int) Math.max(1, Math.min(Integer.MAX_VALUE, bytes / SEGMENT_BYTES));
    }

    /** Returns the number of typically sized idle segments that fit in the cache. */
    int capacity() {
        return count(share.limit());
    }

    int count() {
        return byId.size();
    }

    @Nullable
    Segment find(String name) {
        return touch(byName.get(name));
    }

    @Nullable
    Segment find(long id) {
        return touch(byId.get(Segment.hashKey(id)));
    }

    private static @Nullable Segment touch(@Nullable Segment segment) {
        if (segment != null) {
            segment.accessed = true;
        }
        return segment;
    }

    void add(Segment segment) {
        byName.put(segment.name, segment);
        byId.put(Segment.hashKey(segment.id), segment);
        peakCount = Math.max(peakCount, byId.size());
        link(segment);
        updateWeight(segment);
    }

    /** Recalculates a segment's estimated heap usage. */
    private void updateWeight(Segment segment) {
        ExtentList extents = segment.extents;
        long weight = SEGMENT_BYTES
                + 2L * Math.max(0, segment.name.length() - NAME_BYTES)
                + (extents == null ? 0 : (long) PIECE_BYTES * Math.max(0, extents.capacity() - INCLUDED_ENTRIES))
                + (long) TIME_BYTES * Math.max(0, segment.times.capacity() - INCLUDED_ENTRIES)
                + (long) ATTRIBUTE_BYTES * Math.max(0, segment.attributes.inMemory() - INCLUDED_ENTRIES);
        bytes += weight - segment.weight;
        segment.weight = weight;
    }

    /** Marks a segment as newer than its rows. */
    void markDirty(Segment segment) {
        updateWeight(segment);
        dirty.add(segment);
    }

    /** Removes a deleted, merged or evicted segment. */
    void remove(Segment segment) {
        dirty.remove(segment);
        byName.remove(segment.name);
        byId.remove(Segment.hashKey(segment.id));
        unlink(segment);
        bytes -= segment.weight;
        segment.weight = 0;
    }

    /** Returns the segments that are newer than their rows. */
    DirtySegmentTracker dirtySegments() {
        return dirty;
    }

    void onRecovered(long millis) {
        nowMillis = millis;
        byId.values().forEach(segment -> segment.accessed = false);
    }

    void tick(long millis) {
        nowMillis = millis;
        if (byId.size() < peakCount / SHRINK_DIVISOR) {
            peakCount = byId.size();
            byName = new HashMap<>(byName);
            byId = new LongObjectHashMap<>();
            byName.values().forEach(segment -> byId.put(Segment.hashKey(segment.id), segment));
        }
    }

    /** Makes a cached segment the next one to be evicted. */
    void expire(Segment segment) {
        Segment first = oldest;
        if (first != null && first != segment) {
            unlink(segment);
            segment.newer = first;
            first.older = segment;
            oldest = segment;
        }
        segment.accessed = false;
        segment.queuedMillis = nowMillis - IDLE_MILLIS;
    }

    /**
     * Evicts the unpinned segments that are idle, and the least recently used ones while the cache is over capacity. Called
     * only between batches.
     *
     * @param maxSegments the maximum number of segments to examine, since all may be pinned
     * @param committedFrame the last committed frame; segments changed in a later frame are kept, because their replies
     *     must wait for that frame
     */
    void trim(int maxSegments, long committedFrame) {
        share.setUsed(bytes);
        long capacity = share.limit();
        for (int left = maxSegments; left > 0 && byId.size() > 1; left--) {
            Segment segment = oldest;
            if (segment == null || (bytes <= capacity && nowMillis - segment.queuedMillis < IDLE_MILLIS)) {
                return;
            }
            updateWeight(segment);
            if (segment.accessed || isPinned(segment, committedFrame) || !dirty.write(segment)) {
                segment.accessed = false;
                unlink(segment);
                link(segment);
            } else {
                remove(segment);
            }
        }
    }

    private boolean isPinned(Segment segment, long committedFrame) {
        return segment.lastChangeFrame > committedFrame
                || segment.pipeline != null
                || segment.recent != null
                || segment.pinCount > 0
                || (segment.bindings != null && segment.bindings.isInUse());
    }

    private void link(Segment segment) {
        Segment before = newest;
        segment.older = before;
        segment.queuedMillis = nowMillis;
        segment.newer = null;
        if (before == null) {
            oldest = segment;
        } else {
            before.newer = segment;
        }
        newest = segment;
    }

    private void unlink(Segment segment) {
        Segment older = segment.older;
        Segment newer = segment.newer;
        if (older == null) {
            oldest = newer;
        } else {
            older.newer = newer;
        }
        if (newer == null) {
            newest = older;
        } else {
            newer.older = older;
        }
        segment.older = null;
        segment.newer = null;
    }
}
