/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.Event;
import io.headrace.client.Position.Place;
import io.headrace.client.ReaderOptions;
import io.headrace.client.SegmentEvent;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializer;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.Segments;
import io.headrace.client.internal.loop.Loop;
import io.headrace.client.internal.loop.LoopSubscription;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;

/** A subscription to segments that the application assigns dynamically. Confined to the event loop. */
public final class SegmentSubscription<T> extends LoopSubscription<SegmentEvent<T>> {
    /**
     * The target batch size: large enough to amortize per-item overhead, and small enough for a few batches to be
     * queued downstream.
     */
    private static final int ITEM_BYTES = 256 << 10;

    private final Loop loop;
    private final PositionLog log = new PositionLog();
    private final Lanes<T> lanes;
    private final Consumer<SegmentSubscription<T>> whenBegun;

    /** End-of-segment notifications that have not been emitted yet. */
    private final Deque<SegmentEvent<T>> ends = new ArrayDeque<>();

    private Loop.@Nullable Cancellable ending;

    private SegmentSubscription(
            Resources resources,
            Serializer<T> serializer,
            ReaderOptions options,
            Consumer<SegmentSubscription<T>> whenBegun,
            Subscriber<? super SegmentEvent<T>> subscriber) {
        super(resources.loop(), subscriber);
        this.loop = resources.loop();
        this.whenBegun = whenBegun;
        this.lanes = new Lanes<>(
                resources,
                serializer,
                options,
                log,
                this,
                (segment, cause) -> finishSegment(segment, new SegmentEvent.Truncated<>(segment, cause.startOffset())));
    }

    /**
     * Creates and starts a subscription for {@code subscriber}.
     *
     * @param whenBegun called on the event loop once segments can be added
     */
    public static <T> void begin(
            Resources resources,
            Serializer<T> serializer,
            ReaderOptions options,
            Consumer<SegmentSubscription<T>> whenBegun,
            Subscriber<? super SegmentEvent<T>> subscriber) {
        new SegmentSubscription<>(resources, serializer, options, whenBegun, subscriber).begin();
    }

    @Override
    protected void start() {
        ending = loop.whenEnding(() -> fail(Loop.closed()));
        whenBegun.accept(this);
    }

    /** Starts reading a segment, unless it is already being read. */
    public void add(SegmentRange range) {
        String name = Segments.nameOf(range.stream(), range.segmentId());
        if (!isDone() && !lanes.has(name)) {
            lanes.open(
                    name,
                    new Place(range.fromOffset(), Optional.empty()),
                    range.toOffset(),
                    lane -> finishSegment(name, new SegmentEvent.Finished<>(name, lane.fetchedTo())));
        }
    }

    private void finishSegment(String segment, SegmentEvent<T> how) {
        remove(segment);
        ends.add(how);
        scheduleTurn();
    }

    public void pause(String segment) {
        lanes.pause(segment);
    }

    public void resume(String segment) {
        lanes.resume(segment);
    }

    public void remove(String segment) {
        lanes.remove(segment);
        log.remove(segment);
    }

    @Override
    protected boolean hasNext() {
        return !ends.isEmpty() || lanes.hasNext();
    }

    @Override
    protected void emitNext() {
        SegmentEvent<T> end = ends.poll();
        if (end != null) {
            emit(end);
            return;
        }
        List<Event<T>> events = new ArrayList<>();
        lanes.emitSome(ITEM_BYTES, events::add);
        if (!events.isEmpty()) {
            emit(new SegmentEvent.Read<>(events.get(0).pointer().segment(), events));
        }
    }

    @Override
    protected void fetchMore() {
        lanes.fetchMore();
    }

    @Override
    protected void end() {
        if (ending != null) {
            ending.cancel();
        }
        lanes.end();
    }
}
