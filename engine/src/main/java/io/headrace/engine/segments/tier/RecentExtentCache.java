/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.ExtentList;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.netty.buffer.ByteBuf;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * Caches the log locations of recently flushed data while its frames are still in memory, so that slightly lagging
 * readers are served from those frames. The cache is volatile and does not pin frames.
 */
public final class RecentExtentCache {
    private static final int SEGMENTS_PER_TICK = 16;
    private static final ExtentList.DropListener NO_OP_LISTENER = new ExtentList.DropListener() {
        @Override
        public void onLogExtent(long frame, long bytes) {}

        @Override
        public void onChunkPiece(long chunk) {}
    };

    /** Contiguous extents of one segment. */
    public static final class CachedExtents {
        final ExtentList extents = new ExtentList();
        private long end;
    }

    private final Set<Segment> segments = new LinkedHashSet<>();
    private final IntSupplier capacity;

    /**
     * Creates an empty cache.
     *
     * @param capacity the maximum number of segments to track, since each is pinned in memory
     */
    public RecentExtentCache(IntSupplier capacity) {
        this.capacity = capacity;
    }

    /** Caches log extents that are about to be replaced by a piece in a chunk. */
    public void add(Segment segment, ExtentList extents, long from, long to, Turn<SegmentCommand, SegmentReply> turn) {
        CachedExtents recent = segment.recent();
        if (recent == null || recent.end != from) {
            recent = new CachedExtents();
            segment.recent(recent);
            segments.add(segment);
            evictEldest();
        }
        for (int i = extents.indexOf(from); i < extents.count() && extents.offset(i) < to; i++) {
            recent.extents.add(extents.offset(i), extents.frame(i), extents.position(i));
        }
        recent.end = to;
        dropEvicted(recent, turn);
    }

    /**
     * Gathers recently flushed bytes of a segment.
     *
     * @return the number of bytes gathered, or 0 if they are not in memory
     */
    public static int gather(
            Segment segment,
            long offset,
            int length,
            BufferGatherer gatherer,
            Turn<SegmentCommand, SegmentReply> turn) {
        CachedExtents recent = segment.recent();
        if (recent == null
                || offset >= recent.end
                || recent.extents.count() == 0
                || offset < recent.extents.offset(0)) {
            return 0;
        }
        int index = recent.extents.indexOf(offset);
        ByteBuf bytes = turn.frame(recent.extents.frame(index));
        if (bytes == null) {
            return 0;
        }
        int count = (int) Math.min(length, recent.extents.end(index, recent.end) - offset);
        gatherer.add(bytes, recent.extents.position(index) + (int) (offset - recent.extents.offset(index)), count);
        return count;
    }

    private void evictEldest() {
        while (segments.size() > capacity.getAsInt()) {
            remove(segments.iterator().next());
        }
    }

    void remove(Segment segment) {
        segment.recent(null);
        segments.remove(segment);
    }

    /** Checks a few segments and removes those whose frames have all been evicted. */
    void tick(Turn<SegmentCommand, SegmentReply> turn) {
        for (int left = Math.min(SEGMENTS_PER_TICK, segments.size()); left > 0; left--) {
            Iterator<Segment> first = segments.iterator();
            Segment segment = first.next();
            first.remove();
            CachedExtents recent = segment.recent();
            if (recent != null) {
                dropEvicted(recent, turn);
                if (recent.extents.count() == 0) {
                    segment.recent(null);
                } else {
                    segments.add(segment);
                }
            }
        }
    }

    /** Drops leading extents whose frames have been evicted. */
    private static void dropEvicted(CachedExtents recent, Turn<SegmentCommand, SegmentReply> turn) {
        ExtentList extents = recent.extents;
        // The first frames may have been reloaded, and can still be in memory after all later frames were evicted.
        for (int middle = extents.count() / 2; middle > 0 && turn.frame(extents.frame(middle)) == null; ) {
            extents.dropBelow(extents.offset(middle), recent.end, NO_OP_LISTENER);
            middle = extents.count() / 2;
        }
        int evicted = 0;
        long frame = -1;
        while (evicted < extents.count()
                && (extents.frame(evicted) == frame || turn.frame(extents.frame(evicted)) == null)) {
            frame = extents.frame(evicted);
            evicted++;
        }
        if (evicted > 0) {
            extents.dropBelow(extents.end(evicted - 1, recent.end), recent.end, NO_OP_LISTENER);
        }
    }
}
