/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.NotFoundException;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.ReadFrom;
import io.headrace.client.ReaderOptions;
import io.headrace.client.Serializer;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.StreamSegment;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.LoopSubscription;
import io.headrace.client.spi.ReadFrontier;
import io.headrace.client.spi.ReadProgress;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.record.RecordTrailer;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;

/** A subscription to a stream's events. Resolves the initial segments and follows their successors as they finish. */
public final class StreamSubscription<T> extends LoopSubscription<Event<T>> {
    private final ClientLoop loop;
    private final LoopResources resources;
    private final StreamName stream;
    private final ReadFrom from;
    private final KeySegmentFilter filter;

    private final PositionLog log = new PositionLog();
    private final ReadFrontier frontier;
    private final LaneScheduler<T> lanes;
    private final @Nullable StreamCut end;
    private final boolean tracksHistory;

    private @Nullable LineageMonitor monitor;

    private ClientLoop.@Nullable Cancellable closeHook;

    private StreamSubscription(
            LoopResources resources,
            StreamName stream,
            Serializer<T> serializer,
            ReaderOptions options,
            ReadFrom from,
            @Nullable StreamCut end,
            KeySegmentFilter filter,
            boolean tracksHistory,
            Subscriber<? super Event<T>> subscriber) {
        super(resources.loop(), subscriber);
        this.end = end;
        this.tracksHistory = tracksHistory;
        this.loop = resources.loop();
        this.resources = resources;
        this.stream = stream;
        this.from = from;
        // Without an end cut, a segment may still be open, so it has no end to skip to.
        this.filter = end == null ? KeySegmentFilter.NONE : filter;
        this.frontier = new ReadFrontier(
                segment -> resources.streams().successors(stream, segment), end == null ? Map.of() : end.offsets());
        this.lanes = new LaneScheduler<>(resources, serializer, options, log, this, this::onDataDeleted);
    }

    /** Creates and starts a subscription for {@code subscriber}. */
    public static <T> void subscribe(
            LoopResources resources,
            StreamName stream,
            Serializer<T> serializer,
            ReaderOptions options,
            ReadFrom from,
            @Nullable StreamCut end,
            KeySegmentFilter filter,
            Subscriber<? super Event<T>> subscriber) {
        new StreamSubscription<>(resources, stream, serializer, options, from, end, filter, true, subscriber).begin();
    }

    /** Like {@link #subscribe}, but without the lookups that check positions and label them with a history. */
    public static <T> void subscribeWithoutHistory(
            LoopResources resources,
            Serializer<T> serializer,
            ReaderOptions options,
            ReadFrom from,
            StreamCut end,
            Subscriber<? super Event<T>> subscriber) {
        new StreamSubscription<>(
                        resources,
                        end.stream(),
                        serializer,
                        options,
                        from,
                        end,
                        KeySegmentFilter.NONE,
                        false,
                        subscriber)
                .begin();
    }

    /** Fetches the event at {@code pointer}. */
    public static <T> Single<StreamRecord<T>> fetch(
            LoopResources resources, EventPointer pointer, Serializer<T> serializer, ReaderOptions options) {
        return resources
                .loop()
                .single(() -> SegmentPage.read(
                                resources,
                                pointer.segment(),
                                pointer.offset(),
                                pointer.offset() + pointer.length(),
                                options.maxEventBytes(),
                                pointer.length())
                        .recover(cause -> Future.failedFuture(
                                cause instanceof TruncatedException
                                        ? new NotFoundException("event at " + pointer + " was deleted", cause)
                                        : cause))
                        .compose(page -> {
                            if (page.events().isEmpty()) {
                                throw new NotFoundException("no event found at " + pointer);
                            }
                            ByteBuffer payload = page.events().get(0).payload().nioBuffer();
                            Future<StreamFormat> format = RecordTrailer.hasMagic(payload)
                                    ? EventDecoder.formatOf(resources, pointer.segment())
                                    : Future.succeededFuture(StreamFormat.VALUES);
                            return format.map(found -> found == StreamFormat.RECORDS
                                    ? EventDecoder.record(serializer, pointer, payload)
                                    : StreamRecord.of(EventDecoder.value(serializer, pointer, payload)));
                        }));
    }

    @Override
    protected void start() {
        closeHook = loop.addCloseHook(() -> fail(ClientLoop.closedError()));
        runLookup(
                () -> resolveStart()
                        .compose(this::skipExpired)
                        .compose(this::excludePastEnd)
                        .compose(this::skipExcluded),
                positions -> {
                    frontier.start(positions.keySet());
                    positions.forEach(this::open);
                    if (positions.isEmpty()) {
                        complete();
                    }
                });
    }

    private Future<SortedMap<Long, SegmentPosition>> resolveStart() {
        if (!tracksHistory) {
            return StartPositionResolver.resolve(resources, stream, from);
        }
        StreamCut supplied = StartPositionResolver.suppliedCut(stream, from);
        monitor = new LineageMonitor(
                resources, stream, supplied == null ? OptionalLong.empty() : supplied.history(), end, () -> {
                    Map<Long, Long> fetched = fetchedOffsets();
                    return fetched.isEmpty() && supplied != null ? supplied.offsets() : fetched;
                });
        Future<Void> checked = monitor.check();
        return StartPositionResolver.resolve(resources, stream, from).compose(checked::map);
    }

    /** Returns the position after the events that have been emitted or buffered. */
    private Map<Long, Long> fetchedOffsets() {
        Map<Long, Long> offsets = new TreeMap<>();
        log.snapshot()
                .get()
                .segments()
                .forEach((segment, position) -> offsets.put(
                        SegmentName.parse(segment).orElseThrow().id(),
                        lanes.contains(segment) ? lanes.lane(segment).fetchPosition() : position.offset()));
        return offsets;
    }

    private Future<SortedMap<Long, SegmentPosition>> skipExpired(SortedMap<Long, SegmentPosition> positions) {
        boolean isStored = from instanceof ReadFrom.Cut || from instanceof ReadFrom.At;
        boolean needsSuccessors = !positions.keySet().stream().allMatch(frontier::endsWithin);
        return isStored && needsSuccessors && lanes.options().skipTruncated()
                ? resources
                        .streams()
                        .skipExpired(stream, offsetsOf(positions))
                        .map(offsets -> select(offsets, positions))
                : Future.succeededFuture(positions);
    }

    private Future<SortedMap<Long, SegmentPosition>> excludePastEnd(SortedMap<Long, SegmentPosition> positions) {
        return frontier.initialOffsets(offsetsOf(positions)).map(within -> select(within, positions));
    }

    private Future<SortedMap<Long, SegmentPosition>> skipExcluded(SortedMap<Long, SegmentPosition> positions) {
        return filter.findExcluded(resources, stream, positions.keySet()).map(excluded -> {
            positions.replaceAll((id, position) -> excluded.contains(id) ? skipToEnd(id, position) : position);
            return positions;
        });
    }

    private SegmentPosition skipToEnd(long id, SegmentPosition position) {
        long end = frontier.endsWithin(id) && position.offset() >= 0
                ? Math.max(position.offset(), frontier.endOffset(id))
                : SegmentPosition.FINISHED;
        return new SegmentPosition(end, position.range());
    }

    private static Map<Long, Long> offsetsOf(Map<Long, SegmentPosition> positions) {
        Map<Long, Long> offsets = new TreeMap<>();
        positions.forEach((id, position) -> offsets.put(id, position.offset()));
        return offsets;
    }

    /** Returns a position for each offset, preferring the known ones because they may have a key range. */
    private static SortedMap<Long, SegmentPosition> select(Map<Long, Long> offsets, Map<Long, SegmentPosition> known) {
        SortedMap<Long, SegmentPosition> selected = new TreeMap<>();
        offsets.forEach((id, offset) ->
                selected.put(id, known.getOrDefault(id, new SegmentPosition(offset, Optional.empty()))));
        return selected;
    }

    /** Fails the subscription. If the entire segment is missing, its stream may have been deleted or recreated. */
    private void onDataDeleted(String segment, TruncatedException truncation) {
        if (truncation.startOffset() >= 0) {
            fail(truncation);
            return;
        }
        lanes.stopAll();
        resources
                .streams()
                .identities()
                .verify(stream, SegmentName.parse(segment).orElseThrow().id())
                .onComplete(verified -> fail(verified.cause() instanceof NotFoundException gone ? gone : truncation));
    }

    /** Runs a controller lookup. The result handler may start further lookups. */
    private <R> void runLookup(Supplier<Future<R>> lookup, Consumer<R> handler) {
        Future<R> response;
        try {
            response = lookup.get();
        } catch (RuntimeException e) {
            fail(e);
            return;
        }
        response.onComplete(
                result -> {
                    if (!isDone()) {
                        handler.accept(result);
                    }
                },
                cause -> fail(ClientErrors.of(cause)));
    }

    private void open(long id, SegmentPosition position) {
        String name = SegmentOperations.nameOf(stream, id);
        if (position.offset() < 0) {
            log.put(name, position);
            followSuccessors(id, name);
            return;
        }
        lanes.open(name, position, frontier.endOffset(id), monitor, lane -> {
            lanes.remove(name);
            followSuccessors(id, name);
        });
    }

    private void openSuccessor(StreamSegment segment) {
        SegmentPosition start = new SegmentPosition(0, SegmentOperations.range(segment));
        open(segment.id(), filter.excludes(segment) ? skipToEnd(segment.id(), start) : start);
    }

    /** Continues with the successors of a fully read segment. */
    private void followSuccessors(long id, String name) {
        if (!frontier.endsWithin(id)) {
            log.put(name, new SegmentPosition(SegmentPosition.FINISHED, Optional.empty()));
        }
        runLookup(() -> frontier.finish(id), progress -> {
            if (progress instanceof ReadProgress.Ready ready) {
                ready.segments().forEach(this::openSuccessor);
            }
            frontier.takeRetired().forEach(retired -> log.remove(SegmentOperations.nameOf(stream, retired)));
            if (progress instanceof ReadProgress.End) {
                complete();
            }
        });
    }

    @Override
    protected boolean hasNext() {
        return lanes.hasNext();
    }

    @Override
    protected void emitNext() {
        lanes.emitNext(this::emit);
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
