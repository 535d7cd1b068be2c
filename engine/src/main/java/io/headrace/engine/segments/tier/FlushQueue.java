/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.segments.tier.Pipeline.Moment;
import io.headrace.engine.segments.tier.Pipeline.Step;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Selects the next segment to flush, based on the age and size of its unflushed data. If data is configured to stay in
 * the log, only segments that block log reclamation are due, plus segments with new data when the log is nearly full.
 *
 * <p>Age is measured both in time and in bytes appended to all segments. The log is retained from the oldest unflushed
 * data onward, so a few bytes in a quiet segment would otherwise retain gigabytes written by a busy one. The allowed
 * log retention grows with the number of queued segments, since each needs a separate write.
 */
final class FlushQueue {
    /** Base log retention for unflushed data, as a multiple of {@link TierOptions#flushBytes}. */
    private static final int KEPT_FLUSHES = 16;

    /** Number of queued segments that extend the log retention by another {@link TierOptions#flushBytes}. */
    private static final int WAITING_FOR_FLUSH = 4;

    private final TierOptions options;

    /** Queued segments, oldest data first. */
    private final NavigableSet<Pipeline> aging = oldestFirst();

    /** Queued segments whose flush is delayed, oldest data first. See {@link Pipeline#late}. */
    private final NavigableSet<Pipeline> late = oldestFirst();

    /** Segments to flush early, for example because of their size. May contain stale entries. */
    private final Deque<Pipeline> early = new ArrayDeque<>();

    FlushQueue(TierOptions options) {
        this.options = options;
    }

    private static NavigableSet<Pipeline> oldestFirst() {
        return new TreeSet<>(Comparator.<Pipeline>comparingLong(pipeline -> pipeline.oldestFrame)
                .thenComparingLong(pipeline -> pipeline.segment.id()));
    }

    void add(Pipeline pipeline) {
        pipeline.step = Step.QUEUED;
        pipeline.oldestFrame = pipeline.findOldestFrame();
        (pipeline.late ? late : aging).add(pipeline);
    }

    void remove(Pipeline pipeline) {
        pipeline.step = Step.RESTING;
        (pipeline.late ? late : aging).remove(pipeline);
    }

    /**
     * Returns whether a queued segment's oldest data may stay in the log regardless of age.
     *
     * @param reclaimBelow the frame below which the log needs to reclaim space
     */
    boolean mayStay(Pipeline pipeline, long reclaimBelow) {
        return options.staysInLog() && pipeline.oldestFrame >= reclaimBelow;
    }

    /** Schedules an early flush if the segment has reached the size threshold. */
    void grown(Pipeline pipeline, long reclaimBelow) {
        boolean mayNewStay = options.staysInLog() && reclaimBelow == 0;
        long bytes = mayStay(pipeline, reclaimBelow) ? pipeline.newBytes() : pipeline.segment.logBytes();
        if (!mayNewStay && bytes >= options.flushBytes() && !pipeline.late) {
            goOn(pipeline);
        }
    }

    /** Adds a segment to the end of the early flush queue. */
    void goOn(Pipeline pipeline) {
        if (!pipeline.early) {
            pipeline.early = true;
            early.add(pipeline);
        }
    }

    /**
     * Removes and returns the next segment to flush, or returns null if none is due.
     *
     * @param isPressed whether to flush data regardless of age
     * @param reclaimBelow the frame below which all data is due
     */
    @Nullable
    Pipeline next(Moment now, boolean isPressed, long reclaimBelow) {
        Pipeline due = due(aging, now, isPressed, reclaimBelow, options.flushMillis());
        while (due == null && !early.isEmpty()) {
            Pipeline candidate = early.remove();
            candidate.early = false;
            due = candidate.step == Step.QUEUED ? candidate : null;
        }
        if (due == null) {
            due = due(late, now, isPressed, reclaimBelow, options.lateMillis());
        }
        if (due != null) {
            remove(due);
        }
        return due;
    }

    private @Nullable Pipeline due(
            NavigableSet<Pipeline> queue, Moment now, boolean isPressed, long reclaimBelow, long millis) {
        Pipeline oldest = first(queue);
        while (oldest != null && oldest.oldestFrame < oldest.findOldestFrame()) {
            // The segment's oldest data was truncated, so its queue position is stale.
            queue.remove(oldest);
            oldest.oldestFrame = oldest.findOldestFrame();
            queue.add(oldest);
            oldest = queue.first();
        }
        boolean isDue = oldest != null
                && (isPressed
                        || oldest.oldestFrame < reclaimBelow
                        || (!options.staysInLog() && isOld(oldest.since, now, millis, queue.size())));
        return isDue ? oldest : null;
    }

    private boolean isOld(Moment since, Moment now, long millis, int waiting) {
        return since.millis() + millis <= now.millis() || since.bytes() + keptBytes(waiting) <= now.bytes();
    }

    private long keptBytes(int waiting) {
        return options.flushBytes() * (KEPT_FLUSHES + (long) waiting / WAITING_FOR_FLUSH);
    }

    /** Returns the arrival time of the oldest queued data, or {@code now} if the queue is empty. */
    long oldest(long now) {
        Pipeline first = first(aging);
        Pipeline firstLate = first(late);
        return Math.min(first == null ? now : first.since.millis(), firstLate == null ? now : firstLate.since.millis());
    }

    private static @Nullable Pipeline first(NavigableSet<Pipeline> queue) {
        return queue.isEmpty() ? null : queue.first();
    }
}
