/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.read;

import io.headrace.client.Administration;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.EventReader;
import io.headrace.client.ProtocolException;
import io.headrace.client.SegmentRange;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.formats.EventJson;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a forged start position from revealing other keys' records in one read. Bytes inside a value can look like the
 * header of an event that extends to the end of a later record, and therefore has that record's key.
 *
 * <p>The content of such an event does not always give it away, and even a read that skips it would reveal that it is there. The
 * verifier therefore reads up to the first event of each segment from a known boundary. Runs on the client's event loops, one
 * step at a time.
 */
final class EventBoundaryVerifier {
    private static final long FIRST_DISTANCE_BYTES = 4 << 10;
    private static final String INVALID_FRAME = "invalid event frame";

    private final Administration admin;
    private final EventReader<byte[]> reader;
    private final StreamName stream;
    private final StreamCut position;
    private final EventBoundaryCache known;
    private final Set<Long> unverified = new HashSet<>();

    EventBoundaryVerifier(Administration admin, EventReader<byte[]> reader, StreamCut start, EventBoundaryCache known) {
        this.admin = admin;
        this.reader = reader;
        this.stream = start.stream();
        this.position = start;
        this.known = known;
        start.offsets().forEach((segment, offset) -> {
            if (offset > 0) {
                unverified.add(segment);
            }
        });
    }

    /**
     * Emits the reader's events, or fails with {@link ProtocolException}. May be subscribed only once.
     *
     * @param isBounded false if the reader waits for more data. Its start is then verified first, because the length of its wait
     *     for the rest of a forged event would reveal the bytes at the position
     */
    Flowable<Event<byte[]>> events(boolean isBounded) {
        Completable start = Flowable.fromIterable(isBounded ? List.<Long>of() : List.copyOf(unverified))
                .concatMapCompletable(this::verifyStart);
        // As a notification, an error cannot overtake the events before it.
        return start.andThen(reader.events())
                .materialize()
                .concatMapSingle(signal -> verify(signal.getValue()).toSingleDefault(signal), 1)
                .dematerialize(signal -> signal)
                // The original message quotes the bytes at the position.
                .onErrorResumeNext(cause -> Flowable.error(
                        cause instanceof ProtocolException ? new ProtocolException(INVALID_FRAME, cause) : cause));
    }

    private Completable verify(@Nullable Event<byte[]> event) {
        if (event == null || unverified.isEmpty()) {
            return Completable.complete();
        }
        EventPointer pointer = event.pointer();
        long segment = EventJson.segmentOf(pointer).id();
        if (!unverified.remove(segment)) {
            return Completable.complete();
        }
        long offset = pointer.offset();
        long boundary = known.floor(position, segment, offset);
        return boundary == offset
                ? Completable.complete()
                : readFromBoundary(segment, boundary, offset, offset + pointer.length())
                        .takeUntil(real -> real.offset() + real.length() > offset)
                        .any(real -> real.offset() == offset)
                        .flatMapCompletable(isReal -> conclude(isReal, segment, offset));
    }

    private Completable conclude(boolean isBoundary, long segment, long offset) {
        return isBoundary
                ? Completable.fromAction(() -> known.add(position, segment, offset))
                : Completable.error(new ProtocolException(INVALID_FRAME));
    }

    /** A read whose range ends inside an event fails, unless the event is so large that it is emitted without its value. */
    private Completable verifyStart(long segment) {
        long offset = position.offsets().getOrDefault(segment, 0L);
        long boundary = known.floor(position, segment, offset);
        return boundary == offset
                ? Completable.complete()
                : readFromBoundary(segment, boundary, offset, offset)
                        .filter(real -> real.offset() + real.length() >= offset)
                        .concatMapCompletable(
                                last -> conclude(last.offset() + last.length() == offset, segment, offset))
                        // The reader reports a start that has been truncated.
                        .onErrorComplete(TruncatedException.class::isInstance);
    }

    /** Reads until {@code end}, from a boundary between {@code boundary} and {@code offset}. */
    private Flowable<EventPointer> readFromBoundary(long segment, long boundary, long offset, long end) {
        return boundaryIn(admin, new SegmentRange(stream, segment, boundary, offset), FIRST_DISTANCE_BYTES)
                .flatMapPublisher(start -> reader.events(new SegmentRange(stream, segment, start, end)))
                .map(Event::pointer)
                .onErrorResumeNext(cause -> cause instanceof TruncatedException truncated
                                && truncated.startOffset() > boundary
                                && truncated.startOffset() <= offset
                        ? readFromBoundary(segment, truncated.startOffset(), offset, end)
                        : Flowable.error(cause));
    }

    /**
     * Finds an event boundary about {@code distance} bytes before the end of a range, looking further back until the time
     * index has one. The range must start at a boundary.
     */
    static Single<Long> boundaryIn(Administration admin, SegmentRange range, long distance) {
        if (distance >= range.length()) {
            return Single.just(range.fromOffset());
        }
        return admin.eventsFrom(range.stream(), Map.of(range.segmentId(), range.toOffset() - distance))
                .flatMap(boundaries -> {
                    long start = boundaries.getOrDefault(range.segmentId(), Long.MAX_VALUE);
                    return start < range.toOffset() ? Single.just(start) : boundaryIn(admin, range, 2 * distance);
                });
    }
}
