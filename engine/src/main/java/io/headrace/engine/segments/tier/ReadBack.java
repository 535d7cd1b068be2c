/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.partition.Frame;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.OwnCommand;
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
final class ReadBack {
    /** Batch size to accumulate from reloaded frames before writing. */
    static final int WANTED_BYTES = 4 << 20;

    /** Number of bytes prefetched at a time, in whole frames. */
    private static final int PREFETCHED_BYTES = WANTED_BYTES + Frame.MAX_BYTES;

    /** Delay before retrying an unreadable frame. */
    private static final long REST_MILLIS = 10_000;

    /** Waiting pipelines by frame. */
    private final TreeMap<Long, List<Pipeline>> waiting = new TreeMap<>();

    private boolean reading;

    /** The frame whose read failed, or 0 if none. Cleared by {@link #takeUnreadable}. */
    private long unreadable;

    /** The frame in backoff. Only later frames are read during the backoff, so that it does not block them. */
    private long resting;

    private final Backoff backoff = new Backoff(REST_MILLIS, REST_MILLIS);

    /** Returns the pipelines waiting for the oldest frame. */
    List<Pipeline> first() {
        return waiting.isEmpty() ? List.of() : waiting.firstEntry().getValue();
    }

    void add(Pipeline pipeline, long frame) {
        pipeline.step = Pipeline.Step.READING;
        pipeline.awaited = frame;
        waiting.computeIfAbsent(frame, number -> new ArrayList<>()).add(pipeline);
    }

    void remove(Pipeline pipeline) {
        waiting.computeIfPresent(pipeline.awaited, (frame, pipelines) -> {
            pipelines.remove(pipeline);
            return pipelines.isEmpty() ? null : pipelines;
        });
    }

    /** Removes and returns the pipelines that already have a partial batch. */
    List<Pipeline> takeGathered() {
        List<Pipeline> gathered = new ArrayList<>();
        waiting.values().removeIf(pipelines -> {
            pipelines.removeIf(pipeline -> pipeline.batch != null && gathered.add(pipeline));
            return pipelines.isEmpty();
        });
        return gathered;
    }

    /** Removes all waiting pipelines, passing each to the given action. */
    void clear(Consumer<Pipeline> each) {
        waiting.values().forEach(pipelines -> pipelines.forEach(each));
        waiting.clear();
    }

    /** Starts loading the oldest requested frame, unless a read is in flight. */
    void readNext(Turn<SegmentCommand, SegmentReply> turn) {
        Long next = waiting.higherKey(backoff.isResting(turn.now()) ? resting : 0);
        if (!reading && next != null) {
            reading = true;
            long frame = next;
            turn.prefetch(frame, PREFETCHED_BYTES);
            turn.executeWhenLoaded(
                    frame, new OwnCommand.FrameLoaded(frame), ReplyTo.ifLost(reason -> unreadable = frame));
        }
    }

    /**
     * Returns and clears the frame whose read failed, or 0 if there is none. The waiting segments may no longer need
     * it.
     */
    long takeUnreadable(long now) {
        long taken = unreadable;
        if (taken > 0) {
            unreadable = 0;
            resting = taken;
            backoff.failed(now);
        }
        return taken;
    }

    /** Prefetches a frame unless segments are waiting, since their reads already prefetch subsequent frames. */
    void readAhead(long frame, Turn<SegmentCommand, SegmentReply> turn) {
        if (waiting.isEmpty()) {
            turn.prefetch(frame, PREFETCHED_BYTES);
        }
    }

    /** Completes a frame read and returns the pipelines that were waiting for it. */
    List<Pipeline> loaded(long frame) {
        reading = false;
        List<Pipeline> woken = waiting.remove(frame);
        return woken == null ? List.of() : woken;
    }
}
