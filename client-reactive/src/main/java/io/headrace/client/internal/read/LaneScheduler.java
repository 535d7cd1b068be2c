/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.ReaderOptions;
import io.headrace.client.Serializer;
import io.headrace.client.StreamRecord;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.LoopSubscription;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Schedules reads across a subscription's segments, with one lane per segment. Lanes with buffered events emit in
 * round-robin order. A lane fetches only while there is demand, and only if the response fits its read-ahead share or
 * it has no complete event; see {@link LargeEventReservations}. Read-ahead is therefore bounded and demand-driven. Confined
 * to the event loop.
 */
public final class LaneScheduler<T> {
    private static final int MIN_READ_BYTES = 1024;
    private static final int MAX_READ_BYTES = 1 << 20;

    private final LoopResources resources;
    private final Serializer<T> serializer;
    private final ReaderOptions options;
    private final PositionLog log;
    private final LoopSubscription<?> subscription;
    private final BiConsumer<String, TruncatedException> deletionHandler;
    private final Map<String, SegmentLane<T>> bySegment = new LinkedHashMap<>();

    /** Lanes that may have a complete event buffered. */
    private final Deque<SegmentLane<T>> ready = new ArrayDeque<>();

    /** Lanes that need more data. */
    private final Set<SegmentLane<T>> toFetch = new LinkedHashSet<>();

    /**
     * Whether this turn started with demand. A subscriber that requests small batches has no demand left at the end of
     * a turn.
     */
    private boolean hadDemand;

    /** The last value passed to {@link ReaderOptions#segmentListener}. */
    private int reportedSegments;

    private final LargeEventReservations<SegmentLane<T>> largeEvents;

    /**
     * Creates a scheduler with no lanes.
     *
     * @param log the reader's position; updated by the lanes while reading, and by the owner before and after
     * @param subscription the subscription in whose turns events are emitted
     * @param deletionHandler called with the segment name if unread data was deleted, unless the options skip truncated
     *     data; must eventually terminate the subscription
     */
    public LaneScheduler(
            LoopResources resources,
            Serializer<T> serializer,
            ReaderOptions options,
            PositionLog log,
            LoopSubscription<?> subscription,
            BiConsumer<String, TruncatedException> deletionHandler) {
        this.resources = resources;
        this.serializer = serializer;
        this.options = options;
        this.log = log;
        this.subscription = subscription;
        this.deletionHandler = deletionHandler;
        this.largeEvents = new LargeEventReservations<>(options.maxBytesAhead(), this::requestFetch);
    }

    /**
     * Starts reading a segment.
     *
     * @param endOffset the offset at which to stop, unless the segment ends first
     * @param onFinished called, possibly immediately, once all events have been emitted; the lane remains until it is
     *     removed
     */
    public void open(String segment, SegmentPosition position, long endOffset, Consumer<SegmentLane<T>> onFinished) {
        open(segment, position, endOffset, null, onFinished);
    }

    /** @param monitor null if the lane's positions have no history */
    void open(
            String segment,
            SegmentPosition position,
            long endOffset,
            @Nullable LineageMonitor monitor,
            Consumer<SegmentLane<T>> onFinished) {
        SegmentLane<T> lane = new SegmentLane<>(this, segment, position, endOffset, monitor, onFinished);
        bySegment.put(segment, lane);
        log.put(segment, position);
        lane.start();
    }

    /** Returns the lane of an open segment. */
    public SegmentLane<T> lane(String segment) {
        SegmentLane<T> lane = bySegment.get(segment);
        if (lane == null) {
            throw new IllegalStateException("segment " + segment + " is not open");
        }
        return lane;
    }

    /** Stops emitting from an open segment. The lane and its offset remain until it is removed. */
    public void stop(String segment) {
        lane(segment).stop();
    }

    /** Stops and removes a segment's lane. Has no effect if the segment is not open. */
    public void remove(String segment) {
        SegmentLane<T> lane = bySegment.remove(segment);
        if (lane != null) {
            lane.stop();
            toFetch.remove(lane);
            subscription.wake();
        }
    }

    /** Pauses emitting and fetching for a segment. Has no effect if the segment is not open. */
    public void pause(String segment) {
        SegmentLane<T> lane = bySegment.get(segment);
        if (lane != null) {
            lane.pause();
            ready.remove(lane);
            largeEvents.release(lane);
            toFetch.remove(lane);
        }
    }

    /** Resumes a paused segment. Has no effect if the segment is not open or not paused. */
    public void resume(String segment) {
        SegmentLane<T> lane = bySegment.get(segment);
        if (lane != null) {
            lane.resume();
        }
    }

    /** Returns whether a lane exists for the segment. */
    public boolean contains(String segment) {
        return bySegment.containsKey(segment);
    }

    /** Returns an unmodifiable view of all lanes. */
    public Collection<SegmentLane<T>> all() {
        return Collections.unmodifiableCollection(bySegment.values());
    }

    public boolean hasNext() {
        return !ready.isEmpty();
    }

    /** Emits one event, if available, from the next ready lane. */
    public void emitNext(Consumer<Event<T>> emitter) {
        hadDemand = true;
        SegmentLane<T> lane = ready.remove();
        if (lane.emitNext(emitter)) {
            ready.add(lane);
        }
    }

    /** Emits up to approximately {@code bytes} bytes of buffered events from the next ready lane. */
    public void emitBatch(int bytes, Consumer<Event<T>> emitter) {
        hadDemand = true;
        SegmentLane<T> lane = ready.remove();
        long startOffset = lane.offset();
        boolean hasMore = lane.emitNext(emitter);
        while (hasMore && lane.offset() - startOffset < bytes) {
            hasMore = lane.emitNext(emitter);
        }
        if (hasMore) {
            ready.add(lane);
        }
    }

    /** Issues pending fetches at the end of a turn, if the turn had demand. */
    public void fetchMore() {
        if (reportedSegments != bySegment.size()) {
            reportedSegments = bySegment.size();
            options.segmentListener().accept(reportedSegments);
        }
        while ((hadDemand || subscription.hasDemand()) && !toFetch.isEmpty()) {
            List<SegmentLane<T>> pending = List.copyOf(toFetch);
            toFetch.clear();
            pending.forEach(lane -> lane.read(nextReadBytes(lane)));
        }
        hadDemand = false;
    }

    /**
     * Sends the next fetch of a lane that is catching up, before its events are emitted. If the fetch waited for the end
     * of the turn, the client and the segment store would take turns instead of working at the same time.
     */
    void fetchAhead(SegmentLane<T> lane, int receivedBytes, long bufferedBytes) {
        int bytes = readBytes();
        // A lane can skip a large value only between fetches.
        boolean skipsValues = options.maxValueBytes() < options.maxEventBytes();
        boolean isCatchingUp = receivedBytes >= bytes / 2;
        if (isCatchingUp && !skipsValues && bufferedBytes + bytes <= shareBytes() && subscription.hasDemand()) {
            lane.read(bytes);
        }
    }

    private int nextReadBytes(SegmentLane<T> lane) {
        int remainder = largeEvents.isReserved(lane) ? Math.min(lane.missingBytes(), MAX_READ_BYTES) : 0;
        return Math.max(readBytes(), remainder);
    }

    /** Stops all lanes but retains their positions. */
    public void stopAll() {
        bySegment.values().forEach(SegmentLane::stop);
        ready.clear();
        toFetch.clear();
    }

    LoopResources resources() {
        return resources;
    }

    ReaderOptions options() {
        return options;
    }

    /**
     * Returns the buffer level below which a lane fetches more. The level is as high as the read-ahead limit allows, so
     * that fetching overlaps with processing.
     */
    int lowWaterMarkBytes() {
        int read = readBytes();
        return Math.max(read / 2, Math.min(read, shareBytes() - read));
    }

    /** Returns the size of a single fetch. */
    private int readBytes() {
        return Math.max(MIN_READ_BYTES, Math.min(MAX_READ_BYTES, shareBytes() / 3 * 2));
    }

    /** Returns each lane's share of the read-ahead limit. */
    private int shareBytes() {
        return options.maxBytesAhead() / Math.max(1, bySegment.size());
    }

    Serializer<T> serializer() {
        return serializer;
    }

    /** Creates the next event to emit and advances the reader's position to {@code offset}. */
    Event<T> createEvent(@Nullable T value, EventPointer pointer, long offset, OptionalLong history) {
        log.advance(pointer.segment(), offset);
        return new Event<>(value, pointer, log.snapshot(history));
    }

    /** Like {@link #createEvent}, for a record. */
    Event<T> createRecordEvent(StreamRecord<T> record, EventPointer pointer, long offset, OptionalLong history) {
        log.advance(pointer.segment(), offset);
        return Event.of(record, pointer, log.snapshot(history));
    }

    void updatePosition(SegmentLane<T> lane) {
        log.advance(lane.segment(), lane.offset());
    }

    void markReady(SegmentLane<T> lane) {
        if (!lane.isPaused()) {
            ready.add(lane);
            subscription.scheduleTurn();
        }
    }

    /** Requests more data for a lane with no complete event. {@code bytes} is the size of its partial event, or 0. */
    void requestRemainder(SegmentLane<T> lane, int bytes) {
        if (bytes > shareBytes() && !lane.isPaused()) {
            largeEvents.reserve(lane, bytes);
        } else {
            requestFetch(lane);
        }
    }

    /** Releases a lane's reservation after its partial event has been emitted or discarded. */
    void release(SegmentLane<T> lane) {
        largeEvents.release(lane);
    }

    void requestFetch(SegmentLane<T> lane) {
        if (!lane.isStopped() && !lane.isPaused()) {
            toFetch.add(lane);
            subscription.wake();
        }
    }

    void wake() {
        subscription.wake();
    }

    boolean isDone() {
        return subscription.isDone();
    }

    void onDataDeleted(SegmentLane<T> lane, TruncatedException cause) {
        deletionHandler.accept(lane.segment(), cause);
    }

    void fail(Throwable cause) {
        subscription.fail(cause);
    }
}
