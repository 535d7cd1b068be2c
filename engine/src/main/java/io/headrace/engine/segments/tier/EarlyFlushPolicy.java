/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.Turn;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Decides which data to flush before it is evicted, so that it need not be read back from a remote log. Transactions are
 * exempt, because most are merged first. So is a partition with too many active segments for its cache, whose small
 * writes would cost more than reading back.
 */
final class EarlyFlushPolicy {
    /** Data is due after a quarter of the cache. The rest covers the wait for a write, and the eviction of whole slabs. */
    private static final int CACHE_DIVISOR = 4;

    /** An early append to an open chunk averages at least an eighth of the regular flush size. */
    private static final int FLUSH_DIVISOR = 8;

    private final int flushBytes;
    private final Set<FlushPipeline> unflushed = new LinkedHashSet<>();
    private long windowBytes = Long.MAX_VALUE;
    private long maxSegments;

    EarlyFlushPolicy(TierOptions options) {
        this.flushBytes = options.flushBytes();
    }

    /**
     * Follows the partition's share of the cache.
     *
     * @param localLogBytes see {@link Turn#localLogBytes}
     * @param appendsToChunks false if each flush creates a chunk, in which case flushes must not become smaller
     */
    void resize(long localLogBytes, boolean appendsToChunks) {
        int minFlushBytes = appendsToChunks ? Math.max(1, flushBytes / FLUSH_DIVISOR) : flushBytes;
        windowBytes = localLogBytes / CACHE_DIVISOR;
        maxSegments = localLogBytes == Long.MAX_VALUE ? 0 : windowBytes / minFlushBytes;
    }

    /** Tracks a segment that has unflushed data. */
    void add(FlushPipeline pipeline) {
        if (!pipeline.delayed) {
            unflushed.add(pipeline);
        }
    }

    void remove(FlushPipeline pipeline) {
        unflushed.remove(pipeline);
    }

    boolean isDue(FlushPipeline pipeline, FlushPipeline.Timestamp now) {
        return isActive() && !pipeline.delayed && now.bytes() - pipeline.pendingSince.bytes() >= windowBytes;
    }

    /** See {@link FlushProgress#waitingBytes}. */
    long waitingBytes() {
        long bytes = 0;
        if (isActive()) {
            for (FlushPipeline pipeline : unflushed) {
                bytes += Math.max(0, pipeline.segment.logBytes() - pipeline.bytesInFlight);
            }
        }
        return bytes;
    }

    private boolean isActive() {
        return unflushed.size() <= maxSegments;
    }
}
