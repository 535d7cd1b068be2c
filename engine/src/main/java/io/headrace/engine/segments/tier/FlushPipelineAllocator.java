/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.tier.FlushPipeline.Timestamp;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Allocates flush pipelines up to a limit, since each pipeline pins its segment in memory. Other segments with
 * unflushed data remain untracked. Their rows are marked, and a scan of the marked rows finds them once capacity is
 * available.
 */
final class FlushPipelineAllocator {
    private final TierLimits limits;
    private final NodeBudget.Share openChunks;
    private final IntSupplier idleSegments;
    private int count;

    /**
     * Whether segments may have unflushed data but no pipeline. Initially true, since previous owners may have left
     * some.
     */
    private boolean hasUntracked = true;

    private boolean scanning;

    /** @param idleSegments the number of idle segments that may stay in memory */
    FlushPipelineAllocator(TierLimits limits, NodeBudget.Share openChunks, IntSupplier idleSegments) {
        this.limits = limits;
        this.openChunks = openChunks;
        this.idleSegments = idleSegments;
    }

    /** Returns the maximum number of pipelines, which depends on the node's other partitions. */
    int capacity() {
        return (int) Math.max(limits.inFlight() + openChunks.limit(), idleSegments.getAsInt() / 2);
    }

    /**
     * Returns the pipeline limit for segments receiving appends while untracked segments exist. The remainder is
     * reserved for the untracked segments.
     */
    private long sharedCapacity() {
        return Math.max(openChunks.limit(), capacity() / 2);
    }

    /** Returns whether the pipeline limit has been reached. */
    boolean isFull() {
        return count >= capacity();
    }

    /** Returns whether there are untracked segments and too little free capacity to scan for them. */
    boolean isSaturated() {
        return hasUntracked && count > sharedCapacity();
    }

    /**
     * Creates a pipeline for a segment. If the limit is reached, leaves the segment untracked and returns null.
     *
     * @param triggeredByAppend whether an append triggered the call; if so, the segment must not use the capacity reserved for
     *     untracked segments, which may never receive another append
     */
    @Nullable
    FlushPipeline tryAllocate(Segment segment, boolean triggeredByAppend, Timestamp now) {
        if (count >= (triggeredByAppend && (hasUntracked || scanning) ? sharedCapacity() : capacity())) {
            hasUntracked = true;
            return null;
        }
        count++;
        FlushPipeline pipeline = new FlushPipeline(segment, now);
        segment.pipeline(pipeline);
        return pipeline;
    }

    /** Detaches a pipeline from its segment. Idempotent. */
    void release(FlushPipeline pipeline) {
        if (pipeline.segment.pipeline() == pipeline) {
            pipeline.segment.pipeline(null);
            count--;
        }
    }

    /**
     * Starts a scan for untracked segments if one is due. If this returns true, the caller must pass each of them to
     * {@link StorageWriter#onSegmentScanned} and then call {@link #finishScan}.
     */
    boolean tryStartScan() {
        if (scanning || !hasUntracked || count > sharedCapacity()) {
            return false;
        }
        scanning = true;
        hasUntracked = false;
        return true;
    }

    /** @param isComplete whether the scan found all segments that were untracked when it started */
    void finishScan(boolean isComplete) {
        scanning = false;
        hasUntracked |= !isComplete;
    }
}
