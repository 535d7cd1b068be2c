/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.Position.Place;
import io.headrace.client.ReaderOptions;
import io.headrace.client.Serializer;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.loop.LoopSubscription;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The segments that one subscription reads. Those that have an event take turns. A lane fetches more only in a turn with
 * demand, and only if the answer fits into its share of the read-ahead, or it holds no complete event; see {@link
 * EventReservations}. So read-ahead is bounded, and without demand nothing is fetched. On the loop.
 */
public final class Lanes<T> {
    private static final int MIN_READ_BYTES = 1024;
    private static final int MAX_READ_BYTES = 1 << 20;

    private final Resources resources;
    private final Serializer<T> serializer;
    private final ReaderOptions options;
    private final PositionLog log;
    private final LoopSubscription<?> subscription;
    private final BiConsumer<String, TruncatedException> whenDeleted;
    private final Map<String, Lane<T>> bySegment = new LinkedHashMap<>();

    /** Lanes with at least one event, as far as is known. */
    private final Deque<Lane<T>> ready = new ArrayDeque<>();

    /** Lanes that want to fetch more. */
    private final Set<Lane<T>> toFetch = new LinkedHashSet<>();

    /** Whether this turn began with demand. A subscriber that asks for a few items at a time has none left when a turn ends. */
    private boolean hadDemand;

    private final EventReservations<Lane<T>> largeEvents;

    /**
     * @param log position of the reader; updated by the lanes while they are read, by their owner before and after
     * @param subscription to the subscriber, in whose turns events are emitted
     * @param whenDeleted called with the segment if data was deleted before it was read, unless the options say to skip
     *     that. It ends the subscription, sooner or later
     */
    public Lanes(
            Resources resources,
            Serializer<T> serializer,
            ReaderOptions options,
            PositionLog log,
            LoopSubscription<?> subscription,
            BiConsumer<String, TruncatedException> whenDeleted) {
        this.resources = resources;
        this.serializer = serializer;
        this.options = options;
        this.log = log;
        this.subscription = subscription;
        this.whenDeleted = whenDeleted;
        this.largeEvents = new EventReservations<>(options.maxBytesAhead(), this::needsFetch);
    }

    /**
     * Begins to read a segment.
     *
     * @param endOffset where to end, unless the segment ends before
     * @param whenFinished called when everything has been emitted, which may be at once; the lane stays until it is
     *     removed
     */
    public void open(String segment, Place place, long endOffset, Consumer<Lane<T>> whenFinished) {
        Lane<T> lane = new Lane<>(this, segment, place, endOffset, whenFinished);
        bySegment.put(segment, lane);
        log.put(segment, place);
        lane.begin();
    }

    /** Stops emitting from an open segment, and returns how far it has come. The lane stays until it is removed. */
    public long stop(String segment) {
        Lane<T> lane = bySegment.get(segment);
        if (lane == null) {
            throw new IllegalStateException(segment + " is not open");
        }
        lane.end();
        return lane.offset();
    }

    /** Stops emitting from a segment, and forgets it; no effect if it was not open. */
    public void remove(String segment) {
        Lane<T> lane = bySegment.remove(segment);
        if (lane != null) {
            lane.end();
            toFetch.remove(lane);
        }
    }

    /** Neither emits nor fetches anything from a segment for the time being; no effect if it is not open. */
    public void pause(String segment) {
        Lane<T> lane = bySegment.get(segment);
        if (lane != null) {
            lane.pause();
            ready.remove(lane);
            largeEvents.release(lane);
            toFetch.remove(lane);
        }
    }

    /** Goes on with a segment; no effect if it is not open, or not paused. */
    public void resume(String segment) {
        Lane<T> lane = bySegment.get(segment);
        if (lane != null) {
            lane.resume();
        }
    }

    /** Whether there is a lane for a segment that was not removed. */
    public boolean has(String segment) {
        return bySegment.containsKey(segment);
    }

    /** All lanes that were not removed. */
    public Collection<Lane<T>> all() {
        return Collections.unmodifiableCollection(bySegment.values());
    }

    public boolean hasNext() {
        return !ready.isEmpty();
    }

    /** Emits the next event of the lane whose turn it is, if it has one. */
    public void emitNext(Consumer<Event<T>> event) {
        hadDemand = true;
        Lane<T> lane = ready.remove();
        if (lane.emitNext(event)) {
            ready.add(lane);
        }
    }

    /** Emits events of the lane whose turn it is, until there is none, or there were about so many bytes. */
    public void emitSome(int bytes, Consumer<Event<T>> event) {
        hadDemand = true;
        Lane<T> lane = ready.remove();
        long begun = lane.offset();
        boolean hasMore = lane.emitNext(event);
        while (hasMore && lane.offset() - begun < bytes) {
            hasMore = lane.emitNext(event);
        }
        if (hasMore) {
            ready.add(lane);
        }
    }

    /** Ends a turn: lets lanes fetch more, if there was demand in it. */
    public void fetchMore() {
        while ((hadDemand || subscription.hasDemand()) && !toFetch.isEmpty()) {
            List<Lane<T>> asking = List.copyOf(toFetch);
            toFetch.clear();
            asking.forEach(lane -> lane.read(nextReadBytes(lane)));
        }
        hadDemand = false;
    }

    private int nextReadBytes(Lane<T> lane) {
        int rest = largeEvents.isReserved(lane) ? Math.min(lane.missingBytes(), MAX_READ_BYTES) : 0;
        return Math.max(readBytes(), rest);
    }

    /** Stops emitting; the lanes keep their places. */
    public void end() {
        bySegment.values().forEach(Lane::end);
        ready.clear();
        toFetch.clear();
    }

    Resources resources() {
        return resources;
    }

    ReaderOptions options() {
        return options;
    }

    /** A lane that holds less fetches more. As early as the bound allows, so that the store works while the subscriber does. */
    int lowWaterMarkBytes() {
        int read = readBytes();
        return Math.max(read / 2, Math.min(read, shareBytes() - read));
    }

    /** How much a lane fetches at a time. */
    private int readBytes() {
        return Math.max(MIN_READ_BYTES, Math.min(MAX_READ_BYTES, shareBytes() / 3 * 2));
    }

    /** A lane's share of the read-ahead. */
    private int shareBytes() {
        return options.maxBytesAhead() / Math.max(1, bySegment.size());
    }

    T deserialize(ByteBuf payload) {
        return serializer.deserialize(payload.nioBuffer());
    }

    /** An event that is about to be emitted; the reader is at {@code offset} then. */
    Event<T> event(@Nullable T value, EventPointer pointer, long offset) {
        log.step(pointer.segment(), offset);
        return new Event<>(value, pointer, log.now()::position);
    }

    void moved(Lane<T> lane) {
        log.step(lane.segment(), lane.offset());
    }

    void ready(Lane<T> lane) {
        if (!lane.isPaused()) {
            ready.add(lane);
            subscription.scheduleTurn();
        }
    }

    /** A lane holds no complete event; {@code bytes} is the size of the one that it has begun, or 0. */
    void needsRest(Lane<T> lane, int bytes) {
        if (bytes > shareBytes() && !lane.isPaused()) {
            largeEvents.reserve(lane, bytes);
        } else {
            needsFetch(lane);
        }
    }

    /** A lane has emitted or dropped the event that it had begun. */
    void release(Lane<T> lane) {
        largeEvents.release(lane);
    }

    void needsFetch(Lane<T> lane) {
        if (!lane.hasEnded() && !lane.isPaused()) {
            toFetch.add(lane);
            subscription.wake();
        }
    }

    void wake() {
        subscription.wake();
    }

    boolean areDone() {
        return subscription.isDone();
    }

    void dataDeleted(Lane<T> lane, TruncatedException cause) {
        whenDeleted.accept(lane.segment(), cause);
    }

    void fail(Throwable cause) {
        subscription.fail(cause);
    }
}
