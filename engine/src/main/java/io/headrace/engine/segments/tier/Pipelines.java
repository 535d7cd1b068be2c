/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.tier.Pipeline.Moment;
import org.jspecify.annotations.Nullable;

/**
 * Allocates flush pipelines up to a limit, since each pipeline pins its segment in memory. Other segments with
 * unflushed data remain untracked. Their rows are marked, and a scan of the marked rows finds them once capacity is
 * available.
 */
final class Pipelines {
    private final int most;

    /**
     * Pipeline limit for segments receiving appends while untracked segments exist. The remainder is reserved for the
     * untracked segments.
     */
    private final int shared;

    private int count;

    /**
     * Whether segments may have unflushed data but no pipeline. Initially true, since previous owners may have left
     * some.
     */
    private boolean overlooked = true;

    private boolean reviewing;

    /** @param idleSegments the number of idle segments that may stay in memory */
    Pipelines(TierLimits limits, int idleSegments) {
        this.most = Math.max(limits.inFlight() + limits.openChunks(), idleSegments / 2);
        this.shared = Math.max(limits.openChunks(), most / 2);
    }

    /** Returns the maximum number of pipelines. */
    int most() {
        return most;
    }

    /** Returns whether the pipeline limit has been reached. */
    boolean isFull() {
        return count >= most;
    }

    /** Returns whether there are untracked segments and too little free capacity to scan for them. */
    boolean areShort() {
        return overlooked && count > shared;
    }

    /**
     * Creates a pipeline for a segment. If the limit is reached, leaves the segment untracked and returns null.
     *
     * @param isAppended whether an append triggered the call; if so, the segment must not use the capacity reserved for
     *     untracked segments, which may never receive another append
     */
    @Nullable
    Pipeline begin(Segment segment, boolean isAppended, Moment now) {
        if (count >= (isAppended && (overlooked || reviewing) ? shared : most)) {
            overlooked = true;
            return null;
        }
        count++;
        Pipeline pipeline = new Pipeline(segment, now);
        segment.pipeline(pipeline);
        return pipeline;
    }

    /** Detaches a pipeline from its segment. Idempotent. */
    void end(Pipeline pipeline) {
        if (pipeline.segment.pipeline() == pipeline) {
            pipeline.segment.pipeline(null);
            count--;
        }
    }

    /**
     * Starts a scan for untracked segments if one is due. If this returns true, the caller must pass each of them to
     * {@link StorageWriter#found} and then call {@link #endReview}.
     */
    boolean beginReview() {
        if (reviewing || !overlooked || count > shared) {
            return false;
        }
        reviewing = true;
        overlooked = false;
        return true;
    }

    /** @param isComplete whether the scan found all segments that were untracked when it started */
    void endReview(boolean isComplete) {
        reviewing = false;
        overlooked |= !isComplete;
    }
}
