/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.Page;
import io.headrace.client.internal.read.KeySegmentFilter;
import io.headrace.client.internal.read.SegmentRangeResolver;
import io.headrace.client.internal.read.StreamSubscription;
import io.headrace.client.internal.read.TimeWindowResolver;
import io.headrace.client.internal.read.WatermarkReader;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Maybe;
import io.reactivex.rxjava3.core.Single;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads events from a stream. Each subscription to {@link #events} starts an independent read and receives every event.
 * Use a {@link ReaderGroup} to distribute events among several readers.
 *
 * <p>Immutable and thread-safe: the configuration methods return a new reader. Events are emitted on an event loop,
 * which subscribers must not block.
 *
 * <pre>{@code
 * EventReader<String> reader = client.reader(StreamName.of("shop/orders"), Serializers.utf8());
 * Flowable<String> all = reader.events().map(Event::value);
 * Flowable<String> inParts = reader.ranges().flatMap(reader::events).map(Event::value);
 * }</pre>
 */
public final class EventReader<T> {
    private final Supplier<LoopResources> resources;
    private final StreamName stream;
    private final Serializer<T> serializer;
    private final ReaderOptions options;
    private final ReadFrom from;
    private final @Nullable StreamCut end;
    private final KeySegmentFilter filter;

    EventReader(
            Supplier<LoopResources> resources,
            StreamName stream,
            Serializer<T> serializer,
            ReaderOptions options,
            ReadFrom from,
            @Nullable StreamCut end) {
        this(resources, stream, serializer, options, from, end, KeySegmentFilter.NONE);
    }

    private EventReader(
            Supplier<LoopResources> resources,
            StreamName stream,
            Serializer<T> serializer,
            ReaderOptions options,
            ReadFrom from,
            @Nullable StreamCut end,
            KeySegmentFilter filter) {
        this.resources = resources;
        this.stream = stream;
        this.serializer = serializer;
        this.options = options;
        this.from = from;
        this.end = end;
        this.filter = filter;
    }

    /**
     * Returns a reader that starts at the given position instead of the oldest retained data.
     *
     * @throws IllegalArgumentException if {@code start} is a cut of a different stream
     */
    public EventReader<T> from(ReadFrom start) {
        if (start instanceof ReadFrom.Cut startCut) {
            checkSameStream(startCut.cut());
        }
        return new EventReader<>(resources, stream, serializer, options, start, end, filter);
    }

    /**
     * Returns a reader that stops at the given cut instead of reading until the stream is sealed. The cut must not
     * precede the start position.
     *
     * @throws IllegalArgumentException if the cut belongs to a different stream
     */
    public EventReader<T> until(StreamCut cut) {
        checkSameStream(cut);
        return new EventReader<>(resources, stream, serializer, options, from, cut, filter);
    }

    /**
     * Rejects a cut of a different stream. Segment IDs are not unique across streams, so the mistake would otherwise go
     * undetected.
     */
    private void checkSameStream(StreamCut cut) {
        if (!cut.stream().equals(stream)) {
            throw new IllegalArgumentException(
                    "stream cut must belong to " + stream + ", but belongs to " + cut.stream());
        }
    }

    /**
     * Returns a reader that skips the segments to which a routing key cannot have been written, as if it had read them.
     * It still emits the events of other keys in the remaining segments. {@link #events()} skips segments only if the
     * reader has an {@linkplain #until end cut}, and {@link #ranges} returns empty ranges for them.
     *
     * @param routingKey the key, in UTF-8 if it is text; not modified
     */
    public EventReader<T> inSegmentsOf(ByteBuffer routingKey) {
        return new EventReader<>(resources, stream, serializer, options, from, end, KeySegmentFilter.of(routingKey));
    }

    /** Returns a copy of this reader with the given options. */
    public EventReader<T> with(ReaderOptions newOptions) {
        return new EventReader<>(resources, stream, serializer, newOptions, from, end, filter);
    }

    /**
     * Emits the events, in write order for each routing key. Data is fetched only on demand, and read-ahead is limited
     * by {@link ReaderOptions#maxBytesAhead}. Completes at the end cut or at the end of a sealed stream.
     *
     * <p>Fails with {@link NotFoundException} if the stream does not exist. Fails with {@link TruncatedException} if
     * unread data has been truncated, unless {@link ReaderOptions#skipTruncated} is set. Fails with
     * {@link DeserializationException} at an event that the serializer cannot read. Fails with {@link LostPositionException} if a
     * restore or rebuild has lost events before the start, the end, or the position that the reader has reached.
     */
    public Flowable<Event<T>> events() {
        return Flowable.fromPublisher(subscriber -> StreamSubscription.subscribe(
                resources.get(), stream, serializer, options, from, end, filter, subscriber));
    }

    /**
     * Resolves this reader's start position to a stream cut in the current history, as of the time of subscription. Fails with
     * {@link LostPositionException} if it follows lost events.
     */
    public Single<StreamCut> start() {
        LoopResources loopResources = resources.get();
        return loopResources.loop().single(() -> SegmentRangeResolver.startCut(loopResources, stream, from));
    }

    /**
     * Splits this reader's input into single-segment ranges for the workers of a batch job. Without an end cut, the
     * ranges extend to the current tail. Data that is already truncated is excluded. The ranges can be read in any
     * order with {@link #events(SegmentRange)}.
     */
    public Flowable<SegmentRange> ranges() {
        LoopResources loopResources = resources.get();
        return Page.single(
                loopResources.loop(),
                () -> SegmentRangeResolver.between(loopResources, stream, from, end)
                        .compose(ranges -> filter.skipExcluded(loopResources, stream, ranges)));
    }

    /**
     * Emits the time at which the server received the oldest event within this reader's bounds, with a precision of one
     * second. Completes empty if there are no such events. For older events the time is a lower bound; see
     * {@link ReadFrom#time}.
     */
    public Maybe<Instant> oldest() {
        LoopResources loopResources = resources.get();
        return loopResources
                .loop()
                .single(() -> SegmentRangeResolver.oldestWriteTime(loopResources, stream, from, end))
                .mapOptional(found -> found);
    }

    /**
     * Emits the events in a segment range, in order. Like the range, their positions have no {@linkplain Position#history history}.
     *
     * @param range a range in any stream; must start and end at event boundaries
     */
    public Flowable<Event<T>> events(SegmentRange range) {
        StreamName rangeStream = range.stream();
        ReadFrom start = ReadFrom.cut(new StreamCut(rangeStream, Map.of(range.segmentId(), range.fromOffset())));
        StreamCut stop = new StreamCut(rangeStream, Map.of(range.segmentId(), range.toOffset()));
        return Flowable.fromPublisher(subscriber -> StreamSubscription.subscribeWithoutHistory(
                resources.get(), serializer, options, start, stop, subscriber));
    }

    /**
     * Emits the time window that contains a position, based on the current watermarks. This reads all watermarks, so
     * avoid calling it for every event.
     *
     * @param position the position of an event in this stream
     */
    public Single<TimeWindow> timeWindow(Position position) {
        LoopResources loopResources = resources.get();
        return loopResources.loop().single(() -> TimeWindowResolver.at(loopResources, stream, position));
    }

    /**
     * Emits the stream's watermarks in order, starting with the oldest retained one and continuing as new ones are
     * published. A watermark is published every few seconds while writers call {@link EventWriter#noteTime}.
     */
    public Flowable<StreamWatermark> watermarks() {
        return new EventReader<>(
                        resources,
                        WatermarkReader.markStreamOf(stream),
                        WatermarkReader.serializer(stream),
                        options.withSkipTruncated(true),
                        ReadFrom.earliest(),
                        null)
                .events()
                .map(Event::value);
    }

    /**
     * Reads the value of a single event. Fails with {@link NotFoundException} if it has been deleted, or with
     * {@link IllegalStateException} if it is a tombstone.
     */
    public Single<T> fetch(EventPointer pointer) {
        return fetchRecord(pointer).map(StreamRecord::value);
    }

    /**
     * Reads a single event with its key, timestamp and headers, if it has any. Fails with {@link NotFoundException} if
     * it has been deleted.
     */
    public Single<StreamRecord<T>> fetchRecord(EventPointer pointer) {
        if (pointer.offset() < 0) {
            return Single.error(
                    new IllegalArgumentException("cannot fetch event " + pointer + ": its offset is negative"));
        }
        return StreamSubscription.fetch(resources.get(), pointer, serializer, options);
    }
}
