/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.Event;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.ReaderOptions;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializer;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.LoopSubscription;
import io.headrace.client.spi.SegmentEvent;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;

/** A subscription to segments that the application assigns dynamically. Confined to the event loop. */
public final class SegmentSubscription<T> extends LoopSubscription<SegmentEvent<T>> {
    /**
     * The target batch size: large enough to amortize per-item overhead, and small enough for a few batches to be
     * queued downstream.
     */
    private static final int BATCH_BYTES = 256 << 10;

    private final ClientLoop loop;
    private final PositionLog log = new PositionLog();
    private final LaneScheduler<T> lanes;
    private final Consumer<SegmentSubscription<T>> onStarted;

    /** End-of-segment notifications that have not been emitted yet. */
    private final Deque<SegmentEvent<T>> endEvents = new ArrayDeque<>();

    private ClientLoop.@Nullable Cancellable closeHook;

    private SegmentSubscription(
            LoopResources resources,
            Serializer<T> serializer,
            ReaderOptions options,
            Consumer<SegmentSubscription<T>> onStarted,
            Subscriber<? super SegmentEvent<T>> subscriber) {
        super(resources.loop(), subscriber);
        this.loop = resources.loop();
        this.onStarted = onStarted;
        this.lanes = new LaneScheduler<>(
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
     * @param onStarted called on the event loop once segments can be added
     */
    public static <T> void subscribe(
            LoopResources resources,
            Serializer<T> serializer,
            ReaderOptions options,
            Consumer<SegmentSubscription<T>> onStarted,
            Subscriber<? super SegmentEvent<T>> subscriber) {
        new SegmentSubscription<>(resources, serializer, options, onStarted, subscriber).begin();
    }

    @Override
    protected void start() {
        closeHook = loop.addCloseHook(() -> fail(ClientLoop.closedError()));
        onStarted.accept(this);
    }

    /** Starts reading a segment, unless it is already being read. */
    public void add(SegmentRange range) {
        open(range, null);
    }

    /** Like {@link #add(SegmentRange)}, for a start offset in the given history. Each segment moves to a new history by itself. */
    public void add(SegmentRange range, OptionalLong history) {
        String name = SegmentOperations.nameOf(range.stream(), range.segmentId());
        open(
                range,
                new LineageMonitor(
                        lanes.resources(),
                        range.stream(),
                        history,
                        null,
                        () -> lanes.contains(name)
                                ? Map.of(range.segmentId(), lanes.lane(name).fetchPosition())
                                : Map.of()));
    }

    private void open(SegmentRange range, @Nullable LineageMonitor monitor) {
        String name = SegmentOperations.nameOf(range.stream(), range.segmentId());
        if (!isDone() && !lanes.contains(name)) {
            lanes.open(
                    name,
                    new SegmentPosition(range.fromOffset(), Optional.empty()),
                    range.toOffset(),
                    monitor,
                    lane -> finishSegment(name, new SegmentEvent.Finished<>(name, lane.fetchOffset())));
        }
    }

    private void finishSegment(String segment, SegmentEvent<T> endEvent) {
        remove(segment);
        endEvents.add(endEvent);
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

    /** See {@link io.headrace.client.spi.SegmentReader#connectionAge}. */
    public Duration connectionAge(String segment) {
        return lanes.contains(segment) ? lanes.lane(segment).connectionAge() : Duration.ZERO;
    }

    @Override
    protected boolean hasNext() {
        return !endEvents.isEmpty() || lanes.hasNext();
    }

    @Override
    protected void emitNext() {
        SegmentEvent<T> end = endEvents.poll();
        if (end != null) {
            emit(end);
            return;
        }
        List<Event<T>> events = new ArrayList<>();
        try {
            lanes.emitBatch(BATCH_BYTES, events::add);
        } finally {
            // Also emit the events that precede one that cannot be deserialized.
            if (!events.isEmpty()) {
                emit(new SegmentEvent.Read<>(events.get(0).pointer().segment(), events));
            }
        }
    }

    @Override
    protected void fetchMore() {
        lanes.fetchMore();
    }

    @Override
    protected void releaseResources() {
        if (closeHook != null) {
            closeHook.cancel();
        }
        lanes.stopAll();
    }
}
