/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.segments.tier.FlushPipeline.Step;
import io.headrace.engine.segments.tier.FlushPipeline.Timestamp;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Selects the next segment to flush, based on the age and size of its unflushed data. Segments that block log
 * reclamation are always due.
 *
 * <p>Age is measured both in time and in bytes appended to all segments. The log is retained from the oldest unflushed
 * data onward, so a few bytes in a quiet segment would otherwise retain gigabytes written by a busy one. The allowed
 * log retention grows with the number of queued segments, since each needs a separate write.
 */
final class FlushQueue {
    /** Base log retention for unflushed data, as a multiple of {@link TierOptions#flushBytes}. */
    private static final int RETENTION_FACTOR = 16;

    /** Number of queued segments that extend the log retention by another {@link TierOptions#flushBytes}. */
    private static final int SEGMENTS_PER_RETENTION_STEP = 4;

    private final TierOptions options;
    private final EarlyFlushPolicy earlyFlush;

    /** Queued segments, oldest data first. */
    private final NavigableSet<FlushPipeline> regular = oldestFirst();

    /** Queued segments whose flush is delayed, oldest data first. See {@link FlushPipeline#delayed}. */
    private final NavigableSet<FlushPipeline> delayed = oldestFirst();

    /** Segments to flush early, for example because of their size. May contain stale entries. */
    private final Deque<FlushPipeline> expedited = new ArrayDeque<>();

    FlushQueue(TierOptions options, EarlyFlushPolicy earlyFlush) {
        this.options = options;
        this.earlyFlush = earlyFlush;
    }

    private static NavigableSet<FlushPipeline> oldestFirst() {
        return new TreeSet<>(Comparator.<FlushPipeline>comparingLong(pipeline -> pipeline.oldestFrame)
                .thenComparingLong(pipeline -> pipeline.segment.id()));
    }

    void add(FlushPipeline pipeline) {
        pipeline.step = Step.QUEUED;
        pipeline.oldestFrame = pipeline.findOldestFrame();
        (pipeline.delayed ? delayed : regular).add(pipeline);
        earlyFlush.add(pipeline);
    }

    void remove(FlushPipeline pipeline) {
        pipeline.step = Step.IDLE;
        (pipeline.delayed ? delayed : regular).remove(pipeline);
    }

    /** Schedules an early flush if the segment has reached the size threshold. */
    void expediteIfLarge(FlushPipeline pipeline) {
        if (pipeline.segment.logBytes() >= options.flushBytes() && !pipeline.delayed) {
            expedite(pipeline);
        }
    }

    /** Schedules an early flush for the matching segments, except delayed ones. */
    void expediteAll(Predicate<FlushPipeline> filter) {
        regular.stream().filter(filter).forEach(this::expedite);
    }

    boolean hasExpedited() {
        return !expedited.isEmpty();
    }

    /** Adds a segment to the end of the early flush queue. */
    void expedite(FlushPipeline pipeline) {
        if (!pipeline.expedited) {
            pipeline.expedited = true;
            expedited.add(pipeline);
        }
    }

    /**
     * Removes and returns the next segment to flush, or returns null if none is due.
     *
     * @param isBacklogHigh whether to flush data regardless of age
     * @param reclaimBelow the frame below which all data is due
     */
    @Nullable
    FlushPipeline next(Timestamp now, boolean isBacklogHigh, long reclaimBelow) {
        FlushPipeline due = peekDue(regular, now, isBacklogHigh, reclaimBelow, options.flushMillis());
        while (due == null && !expedited.isEmpty()) {
            FlushPipeline candidate = expedited.remove();
            candidate.expedited = false;
            due = candidate.step == Step.QUEUED ? candidate : null;
        }
        if (due == null) {
            due = peekDue(delayed, now, isBacklogHigh, reclaimBelow, options.delayedFlushMillis());
        }
        if (due != null) {
            remove(due);
        }
        return due;
    }

    private @Nullable FlushPipeline peekDue(
            NavigableSet<FlushPipeline> queue, Timestamp now, boolean isBacklogHigh, long reclaimBelow, long millis) {
        FlushPipeline oldest = first(queue);
        while (oldest != null && oldest.oldestFrame < oldest.findOldestFrame()) {
            // The segment's oldest data was truncated, so its queue position is stale.
            queue.remove(oldest);
            oldest.oldestFrame = oldest.findOldestFrame();
            queue.add(oldest);
            oldest = queue.first();
        }
        boolean isDue = oldest != null
                && (isBacklogHigh
                        || oldest.oldestFrame < reclaimBelow
                        || earlyFlush.isDue(oldest, now)
                        || isOld(oldest.pendingSince, now, millis, queue.size()));
        return isDue ? oldest : null;
    }

    private boolean isOld(Timestamp since, Timestamp now, long millis, int waiting) {
        return since.millis() + millis <= now.millis() || since.bytes() + retentionBytes(waiting) <= now.bytes();
    }

    private long retentionBytes(int waiting) {
        return options.flushBytes() * (RETENTION_FACTOR + (long) waiting / SEGMENTS_PER_RETENTION_STEP);
    }

    /** Returns the arrival time of the oldest queued data, or {@code now} if the queue is empty. */
    long oldestMillis(long now) {
        FlushPipeline first = first(regular);
        FlushPipeline firstDelayed = first(delayed);
        return Math.min(
                first == null ? now : first.pendingSince.millis(),
                firstDelayed == null ? now : firstDelayed.pendingSince.millis());
    }

    private static @Nullable FlushPipeline first(NavigableSet<FlushPipeline> queue) {
        return queue.isEmpty() ? null : queue.first();
    }
}
