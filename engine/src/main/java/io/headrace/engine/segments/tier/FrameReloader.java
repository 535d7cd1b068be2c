/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.partition.Frame;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.InternalSegmentCommand;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Reloads evicted frames from the log for flushing. Each segment waits for the next frame it needs. Frames are read in
 * order, so each frame is read once for all segments with data in it.
 */
final class FrameReloader {
    /** Batch size to accumulate from reloaded frames before writing. */
    static final int TARGET_BATCH_BYTES = 4 << 20;

    /** Number of bytes prefetched at a time, in whole frames. */
    private static final int PREFETCH_BYTES = TARGET_BATCH_BYTES + Frame.MAX_BYTES;

    /** Delay before retrying an unreadable frame. */
    private static final long RETRY_DELAY_MILLIS = 10_000;

    /** Waiting pipelines by frame. */
    private final TreeMap<Long, List<FlushPipeline>> waiting = new TreeMap<>();

    private boolean reading;

    /** The frame whose read failed, or 0 if none. Cleared by {@link #pollUnreadableFrame}. */
    private long unreadable;

    /** The frame in backoff. Only later frames are read during the backoff, so that it does not block them. */
    private long backoffFrame;

    private final Backoff backoff = new Backoff(RETRY_DELAY_MILLIS, RETRY_DELAY_MILLIS);

    /** Returns the pipelines waiting for the oldest frame. */
    List<FlushPipeline> first() {
        return waiting.isEmpty() ? List.of() : waiting.firstEntry().getValue();
    }

    void add(FlushPipeline pipeline, long frame) {
        pipeline.step = FlushPipeline.Step.READING;
        pipeline.awaitedFrame = frame;
        waiting.computeIfAbsent(frame, number -> new ArrayList<>()).add(pipeline);
    }

    void remove(FlushPipeline pipeline) {
        waiting.computeIfPresent(pipeline.awaitedFrame, (frame, pipelines) -> {
            pipelines.remove(pipeline);
            return pipelines.isEmpty() ? null : pipelines;
        });
    }

    /** Removes and returns the pipelines that already have a partial batch. */
    List<FlushPipeline> removeWithPartialBatch() {
        List<FlushPipeline> gathered = new ArrayList<>();
        waiting.values().removeIf(pipelines -> {
            pipelines.removeIf(pipeline -> pipeline.batch != null && gathered.add(pipeline));
            return pipelines.isEmpty();
        });
        return gathered;
    }

    /** Removes all waiting pipelines, passing each to the given action. */
    void clear(Consumer<FlushPipeline> action) {
        waiting.values().forEach(pipelines -> pipelines.forEach(action));
        waiting.clear();
    }

    /** Starts loading the oldest requested frame, unless a read is in flight. */
    void readNext(Turn<SegmentCommand, SegmentReply> turn) {
        Long next = waiting.higherKey(backoff.isBackingOff(turn.now()) ? backoffFrame : 0);
        if (!reading && next != null) {
            reading = true;
            long frame = next;
            turn.prefetch(frame, PREFETCH_BYTES);
            turn.executeWhenLoaded(
                    frame, new InternalSegmentCommand.FrameLoaded(frame), ReplyTo.ifLost(reason -> unreadable = frame));
        }
    }

    /**
     * Returns and clears the frame whose read failed, or 0 if there is none. The waiting segments may no longer need
     * it.
     */
    long pollUnreadableFrame(long now) {
        long frame = unreadable;
        if (frame > 0) {
            unreadable = 0;
            backoffFrame = frame;
            backoff.recordFailure(now);
        }
        return frame;
    }

    /** Prefetches a frame unless segments are waiting, since their reads already prefetch subsequent frames. */
    void readAhead(long frame, Turn<SegmentCommand, SegmentReply> turn) {
        if (waiting.isEmpty()) {
            turn.prefetch(frame, PREFETCH_BYTES);
        }
    }

    /** Completes a frame read and returns the pipelines that were waiting for it. */
    List<FlushPipeline> completeRead(long frame) {
        reading = false;
        List<FlushPipeline> woken = waiting.remove(frame);
        return woken == null ? List.of() : woken;
    }
}
