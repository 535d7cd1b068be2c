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
 * Reads frames back for segments whose data is to be flushed and has left memory. Each segment waits for the frame that it
 * needs next. Frames are read in order, so each is read once for all segments that have data in it, however little.
 */
final class ReadBack {
    /** A write waits for more data to be read back until it has this much. */
    static final int WANTED_BYTES = 4 << 20;

    /** Bytes that are read at once for that, in whole frames. */
    private static final int PREFETCHED_BYTES = WANTED_BYTES + Frame.MAX_BYTES;

    /** A frame that could not be read is tried again after this time. */
    private static final long REST_MILLIS = 10_000;

    /** By the frame that each waits for. */
    private final TreeMap<Long, List<Pipeline>> waiting = new TreeMap<>();

    private boolean reading;

    /** A frame that could not be read, until {@link #takeUnreadable} takes it; 0 if there is none. */
    private long unreadable;

    /** During the pause only frames behind this one are read, so that an unreadable frame does not hold them up. */
    private long resting;

    private final Backoff backoff = new Backoff(REST_MILLIS, REST_MILLIS);

    /** Pipelines that wait for the oldest frame. */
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

    /** Takes out the pipelines that have something to write already. */
    List<Pipeline> takeGathered() {
        List<Pipeline> gathered = new ArrayList<>();
        waiting.values().removeIf(pipelines -> {
            pipelines.removeIf(pipeline -> pipeline.batch != null && gathered.add(pipeline));
            return pipelines.isEmpty();
        });
        return gathered;
    }

    /** Gives up all that wait. */
    void clear(Consumer<Pipeline> each) {
        waiting.values().forEach(pipelines -> pipelines.forEach(each));
        waiting.clear();
    }

    /** Has the first frame read that somebody waits for, unless that is under way. */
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
     * Takes the frame that could not be read; 0 if there is none. The segments that wait for it may not need it any more.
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

    /** Has a frame read that will be needed soon, unless segments are waiting: their reads fetch what follows, too. */
    void readAhead(long frame, Turn<SegmentCommand, SegmentReply> turn) {
        if (waiting.isEmpty()) {
            turn.prefetch(frame, PREFETCHED_BYTES);
        }
    }

    /** The reading of a frame has ended: returns the pipelines that waited for it. */
    List<Pipeline> loaded(long frame) {
        reading = false;
        List<Pipeline> woken = waiting.remove(frame);
        return woken == null ? List.of() : woken;
    }
}
