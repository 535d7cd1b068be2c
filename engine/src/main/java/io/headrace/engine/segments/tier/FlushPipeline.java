/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentsState;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the progress of flushing one segment to long-term storage. Exists while the segment has unflushed data or an
 * open chunk.
 */
public final class FlushPipeline {
    /** The current step, set by the component that takes ownership of the pipeline. */
    enum Step {
        /** Nothing to flush; the chunk stays open for future appends. */
        IDLE,
        /** Waiting in {@link FlushQueue}. */
        QUEUED,
        /** Waiting in {@link FrameReloader} for an evicted frame. */
        READING,
        /** A batch is ready to be written. */
        READY,
        /** A storage call is in flight. */
        IN_FLIGHT
    }

    /**
     * A point in time, measured by both the clock and the bytes appended.
     *
     * @param millis the time in epoch milliseconds
     * @param bytes the value of {@link SegmentsState#appendedBytes} at that time
     */
    record Timestamp(long millis, long bytes) {}

    final Segment segment;

    /** Whether flushing is delayed because the segment is likely to be merged or deleted soon. */
    final boolean delayed;

    Step step = Step.IDLE;

    /** Whether the segment has been deleted or merged. */
    boolean segmentRemoved;

    /** Whether the pipeline is queued for an early flush. */
    boolean expedited;

    /** Arrival time of the oldest unflushed data. */
    Timestamp pendingSince;

    /** The oldest frame with unflushed data. Valid only in {@link Step#QUEUED}. */
    long oldestFrame;

    private final OldestFrameTracker frameTracker = new OldestFrameTracker();

    /** Start of the current flush, and a lower bound for the arrival time of later data. */
    Timestamp flushStart;

    /** Segment length at the start of the current flush. */
    long flushStartLength;

    /**
     * Whether the current flush is out of order, writing in-memory data before older data that must be read back.
     * Waiting for the older data would cause the newer data to be evicted as well.
     */
    boolean outOfOrder;

    /** Segment offset at which the next out-of-order flush starts. */
    long outOfOrderOffset;

    /** Bytes flushed out of order, minus the bytes flushed in order since. */
    long leadBytes;

    /** The frame being waited for. Valid only in {@link Step#READING}. */
    long awaitedFrame;

    /** Data gathered but not yet written. */
    @Nullable
    FlushBatch batch;

    /** Size of the in-flight write in bytes. */
    long bytesInFlight;

    /** The open chunk, or null if the next write starts a new one. */
    OpenChunkManager.@Nullable OpenChunk chunk;

    /**
     * Creates a pipeline for a segment.
     *
     * @param pendingSince the arrival time of the first unflushed data
     */
    public FlushPipeline(Segment segment, Timestamp pendingSince) {
        this.segment = segment;
        this.delayed = segment.isTransient() || SegmentName.isTransactionSegment(segment.name());
        this.pendingSince = pendingSince;
        this.flushStart = pendingSince;
    }

    /** Computes the current value for {@link #oldestFrame}, or 0 if there is nothing to flush. */
    long findOldestFrame() {
        return frameTracker.find(segment);
    }
}
