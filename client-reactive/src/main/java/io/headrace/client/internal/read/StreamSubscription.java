/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.NotFoundException;
import io.headrace.client.Position.Place;
import io.headrace.client.ReadFrom;
import io.headrace.client.ReaderOptions;
import io.headrace.client.Serializer;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.Successor;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.Errors;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.Segments;
import io.headrace.client.internal.loop.Loop;
import io.headrace.client.internal.loop.LoopSubscription;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;

/** A subscription to a stream's events. Resolves the initial segments and follows their successors as they finish. */
public final class StreamSubscription<T> extends LoopSubscription<Event<T>> {
    private final Loop loop;
    private final Resources resources;
    private final StreamName stream;
    private final ReadFrom from;

    /** The end offsets by segment ID; empty to read until the stream is sealed. */
    private final SortedMap<Long, Long> ends;

    private final PositionLog log = new PositionLog();
    private final SegmentOrder order = new SegmentOrder();
    private final SuccessorSearch search;
    private final Lanes<T> lanes;

    /** The number of pending controller lookups, any of which may yield more segments to read. */
    private int questions;

    private Loop.@Nullable Cancellable ending;

    private StreamSubscription(
            Resources resources,
            StreamName stream,
            Serializer<T> serializer,
            ReaderOptions options,
            ReadFrom from,
            @Nullable StreamCut end,
            Subscriber<? super Event<T>> subscriber) {
        super(resources.loop(), subscriber);
        this.loop = resources.loop();
        this.resources = resources;
        this.stream = stream;
        this.from = from;
        this.ends = end == null ? Collections.emptySortedMap() : end.offsets();
        this.search = new SuccessorSearch(segment -> resources.streams().successors(stream, segment));
        this.lanes = new Lanes<>(resources, serializer, options, log, this, (segment, cause) -> fail(cause));
    }

    /** Creates and starts a subscription for {@code subscriber}. */
    public static <T> void begin(
            Resources resources,
            StreamName stream,
            Serializer<T> serializer,
            ReaderOptions options,
            ReadFrom from,
            @Nullable StreamCut end,
            Subscriber<? super Event<T>> subscriber) {
        new StreamSubscription<>(resources, stream, serializer, options, from, end, subscriber).begin();
    }

    /** Fetches the event at {@code pointer}. */
    public static <T> Single<T> fetch(
            Resources resources, EventPointer pointer, Serializer<T> serializer, ReaderOptions options) {
        return resources.loop().single(() -> SegmentPage.read(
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
                .map(page -> {
                    if (page.events().isEmpty()) {
                        throw new NotFoundException("no event found at " + pointer);
                    }
                    return serializer.deserialize(page.events().get(0).payload().nioBuffer());
                }));
    }

    @Override
    protected void start() {
        ending = loop.whenEnding(() -> fail(Loop.closed()));
        ask(() -> StartPlaces.of(resources, stream, from).compose(this::upToEnd), places -> {
            places.keySet().forEach(order::begin);
            places.forEach(this::open);
        });
    }

    private Future<SortedMap<Long, Place>> upToEnd(SortedMap<Long, Place> places) {
        Map<Long, Long> offsets = new TreeMap<>();
        places.forEach((id, place) -> offsets.put(id, place.offset()));
        return search.upToEnd(offsets, ends.keySet()).map(within -> {
            SortedMap<Long, Place> all = new TreeMap<>(places);
            all.keySet().retainAll(within);
            return all;
        });
    }

    /** Runs a controller lookup. The result handler may start further lookups. */
    private <R> void ask(Supplier<Future<R>> question, Consumer<R> then) {
        questions++;
        Future<R> answer;
        try {
            answer = question.get();
        } catch (RuntimeException e) {
            fail(e);
            return;
        }
        answer.onComplete(
                result -> {
                    if (!isDone()) {
                        then.accept(result);
                        questions--;
                        checkEnd();
                    }
                },
                cause -> fail(Errors.of(cause)));
    }

    private void open(long id, Place place) {
        String name = Segments.nameOf(stream, id);
        if (place.offset() < 0) {
            log.put(name, place);
            follow(id, name);
            return;
        }
        long endOffset = ends.getOrDefault(id, Long.MAX_VALUE);
        lanes.open(name, place, endOffset == StreamCut.END_OF_SEGMENT ? Long.MAX_VALUE : endOffset, lane -> {
            lanes.remove(name);
            follow(id, name);
        });
    }

    /** Continues with the successors of a fully read segment. */
    private void follow(long id, String name) {
        if (ends.getOrDefault(id, StreamCut.END_OF_SEGMENT) != StreamCut.END_OF_SEGMENT) {
            checkEnd();
            return;
        }
        log.put(name, new Place(Place.FINISHED, Optional.empty()));
        ask(() -> search.of(id, order.open(), ends.keySet()), successors -> {
            order.finish(id, successors).forEach(this::open);
            if (questions == 1) {
                // If reading started during a scaling operation, the segment order is unknown until all lookups have
                // completed.
                for (long retired : order.takeRetired()) {
                    log.remove(Segments.nameOf(stream, retired));
                }
            }
        });
    }

    private void open(Successor successor) {
        StreamSegment segment = successor.segment();
        open(segment.id(), new Place(0, Segments.range(segment)));
    }

    private void checkEnd() {
        if (!isDone() && questions == 0 && lanes.all().isEmpty()) {
            complete();
        }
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
    protected void end() {
        if (ending != null) {
            ending.cancel();
        }
        lanes.end();
    }
}
