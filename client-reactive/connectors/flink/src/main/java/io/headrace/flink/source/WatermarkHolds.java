/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.reactivex.rxjava3.core.Single;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a subtask active, and its watermark from advancing, while older events may still follow:
 *
 * <ul>
 *   <li>until its initial assignment is complete,
 *   <li>for a finished segment, until the enumerator knows its successors,
 *   <li>for the enumerator's {@link WatermarkHold},
 *   <li>for a segment without new records, until its {@link IdleTimer} has expired,
 *   <li>if the job {@linkplain HandoverPolicy#buffersEvents buffers events}, until a checkpoint has flushed the last ones.
 * </ul>
 *
 * <p>Confined to the task thread.
 */
final class WatermarkHolds {

    /** Segments without new records are found at this interval, so an idle timeout must be at least twice as long. */
    private static final long CHECK_MILLIS = 50;

    /** The state of an open segment at the last check. */
    private static final class Activity {
        private long recordCount = -1;
        private boolean isQuiet = true;
        private @Nullable IdleTimer timer;
        private @Nullable CompletableFuture<Long> backlogEnd;

        boolean isIdle() {
            return timer != null && timer.hasExpired();
        }
    }

    private record Finished(SegmentSplit split, long millis) {}

    private final Function<SegmentSplit, Single<Long>> unreadBytes;
    private final Function<String, Single<Duration>> connectionAge;
    private final LongSupplier nanoTime;
    private final LongSupplier emittedRecords;
    private final Runnable requestFlush;
    private final Runnable wakeUp;
    private final Map<String, Activity> activities = new HashMap<>();
    private final Map<String, Finished> finished = new HashMap<>();
    private WatermarkHold requested = WatermarkHold.NONE;
    private boolean isStarting = true;
    private boolean isEnding;
    private boolean buffersEvents;
    private long flushedRecords;
    private boolean isFlushRequested;
    private volatile boolean isCheckDue = true;

    /**
     * Creates the holds of a subtask that is starting.
     *
     * @param unreadBytes asks the server for the number of bytes after a position
     * @param connectionAge asks the client how long it has read a segment without interruption
     * @param nanoTime a monotonic clock
     * @param emittedRecords returns the number of records that the subtask has emitted
     * @param requestFlush sends a {@link FlushRequest}
     * @param wakeUp called on any thread when a {@link #check} is due
     */
    WatermarkHolds(
            Function<SegmentSplit, Single<Long>> unreadBytes,
            Function<String, Single<Duration>> connectionAge,
            LongSupplier nanoTime,
            LongSupplier emittedRecords,
            Runnable requestFlush,
            Runnable wakeUp) {
        this.unreadBytes = unreadBytes;
        this.connectionAge = connectionAge;
        this.nanoTime = nanoTime;
        this.emittedRecords = emittedRecords;
        this.requestFlush = requestFlush;
        this.wakeUp = wakeUp;
    }

    void completeStart(boolean jobBuffersEvents) {
        isStarting = false;
        buffersEvents = jobBuffersEvents;
    }

    /** Records a checkpoint barrier, before which operators emit their buffered events. */
    void onBarrier() {
        flushedRecords = emittedRecords.getAsLong();
        isFlushRequested = false;
    }

    boolean isStarting() {
        return isStarting;
    }

    /** Returns whether the subtask holds back its watermark for a segment that has no reader yet. */
    boolean isHoldingForSuccessor() {
        return !requested.segments().isEmpty();
    }

    /** Keeps the subtask active until it ends, because Flink ignores the final watermark of an idle one. */
    void end() {
        isEnding = true;
    }

    void onOpened(String segment) {
        activities.put(segment, new Activity());
    }

    /** Returns the watermark of an open segment. */
    SegmentWatermark watermarkOf(SegmentState segment, SplitOutputs<?> outputs) {
        Activity activity = activities.get(segment.name());
        return new SegmentWatermark(
                Math.max(outputs.watermarkOf(segment.name()).millis(), outputs.subtaskWatermark()),
                activity != null && activity.recordCount == segment.recordCount() && activity.isIdle());
    }

    /** Returns whether an open segment has been read as far as it had been written at the first call. */
    boolean hasReadBacklog(SegmentState segment) {
        Activity activity = Objects.requireNonNull(activities.get(segment.name()));
        if (activity.backlogEnd == null || activity.backlogEnd.isCompletedExceptionally()) {
            activity.backlogEnd = endOffsetOf(segment).toCompletionStage().toCompletableFuture();
        }
        return segment.unread().offset()
                >= activity.backlogEnd.exceptionally(failure -> Long.MAX_VALUE).getNow(Long.MAX_VALUE);
    }

    private Single<Long> endOffsetOf(SegmentState segment) {
        SegmentSplit position = segment.unread();
        return unreadBytes.apply(position).map(bytes -> position.offset() + bytes);
    }

    void onFinished(SegmentSplit split, long millis) {
        activities.remove(split.splitId());
        finished.put(split.splitId(), new Finished(split, millis));
    }

    void set(WatermarkHold hold) {
        requested = hold;
        isFlushRequested = false;
        finished.keySet().removeAll(hold.resolved());
    }

    /** Returns the positions that hold back the watermark, apart from those of the open segments. */
    List<SegmentSplit> positions() {
        List<SegmentSplit> positions = new ArrayList<>();
        finished.values().forEach(segment -> positions.add(segment.split));
        requested
                .segments()
                .forEach((name, low) -> positions.add(new SegmentSplit(name, low, 0, Long.MAX_VALUE, false)));
        return positions;
    }

    /** Looks for segments without new records and updates the output, if that is due. */
    void check(Collection<SegmentState> open, SplitOutputs<?> outputs) {
        if (!isCheckDue) {
            return;
        }
        isCheckDue = false;
        CompletableFuture.delayedExecutor(CHECK_MILLIS, TimeUnit.MILLISECONDS, Runnable::run)
                .execute(() -> {
                    isCheckDue = true;
                    wakeUp.run();
                });
        open.forEach(segment -> check(segment, Objects.requireNonNull(activities.get(segment.name())), outputs));
        applyTo(outputs);
    }

    private void check(SegmentState segment, Activity activity, SplitOutputs<?> outputs) {
        activity.isQuiet = activity.recordCount < 0 || activity.recordCount == segment.recordCount();
        activity.recordCount = segment.recordCount();
        if (activity.timer == null || !activity.isQuiet) {
            activity.timer = new IdleTimer(outputs.idleTimeoutNanos(), nanoTime);
        }
        activity.timer.advanceTo(segment.unread().offset());
        if (activity.isQuiet
                && activity.timer.isRequestDue()
                && outputs.watermarkOf(segment.name()).isIdle()) {
            activity.timer.request(endOffsetOf(segment), connectionAge.apply(segment.name()));
        }
    }

    /** Updates the output. After {@link #onFinished}, this must happen before Flink next combines the watermarks. */
    void applyTo(SplitOutputs<?> outputs) {
        LongStream.Builder limits = LongStream.builder();
        if (isStarting || isEnding) {
            limits.add(Long.MIN_VALUE);
        }
        if (requested.millis() != Long.MAX_VALUE) {
            limits.add(requested.millis());
        }
        finished.values().forEach(segment -> limits.add(segment.millis));
        boolean hasActiveSegment = false;
        for (Map.Entry<String, Activity> segment : activities.entrySet()) {
            SegmentWatermark watermark = outputs.watermarkOf(segment.getKey());
            // After an outage, Flink's idle flag outlasts the next events until the periodic watermark.
            if (!segment.getValue().isQuiet && !watermark.isIdle()) {
                hasActiveSegment = true;
            } else if (!segment.getValue().isIdle()) {
                limits.add(watermark.millis());
            }
        }
        OptionalLong limit = limits.build().min();
        if (limit.isEmpty() && !hasActiveSegment && buffersEvents && flushedRecords != emittedRecords.getAsLong()) {
            limit = OptionalLong.of(Long.MIN_VALUE);
            if (!isFlushRequested) {
                isFlushRequested = true;
                requestFlush.run();
            }
        }
        outputs.hold(limit);
    }
}
