/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.read;

import io.headrace.client.Administration;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.EventReader;
import io.headrace.client.Header;
import io.headrace.client.ProtocolException;
import io.headrace.client.SegmentRange;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.codecs.record.KeySelection;
import io.headrace.formats.EventJson;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a forged start position from revealing other keys' records in one read. Bytes inside a value can look like the
 * header of an event that extends to the end of a later record, and therefore has that record's key.
 *
 * <p>Such an event contains a real header, which starts with four zero bytes. Before the first event of a
 * segment that may contain them, the verifier reads up to it from an entry of the time index. Runs on the client's
 * event loops, one step at a time.
 */
final class EventBoundaryVerifier {
    private static final long FIRST_DISTANCE_BYTES = 4 << 10;
    private static final String INVALID_FRAME = "invalid event frame";

    private final Administration admin;
    private final EventReader<byte[]> reader;
    private final StreamName stream;
    private final KeySelection keys;
    private final Set<Long> unverified = new HashSet<>();

    EventBoundaryVerifier(Administration admin, EventReader<byte[]> reader, StreamCut start, KeySelection keys) {
        this.admin = admin;
        this.reader = reader;
        this.stream = start.stream();
        this.keys = keys;
        start.offsets().forEach((segment, offset) -> {
            if (offset > 0) {
                unverified.add(segment);
            }
        });
    }

    /** Emits the reader's events, or fails with {@link ProtocolException}. May be subscribed only once. */
    Flowable<Event<byte[]>> events() {
        // As a notification, an error cannot overtake the events before it.
        return reader.events()
                .materialize()
                .concatMapSingle(signal -> verify(signal.getValue()).toSingleDefault(signal), 1)
                .dematerialize(signal -> signal)
                // The original message quotes the bytes at the position.
                .onErrorResumeNext(cause -> Flowable.error(
                        cause instanceof ProtocolException ? new ProtocolException(INVALID_FRAME, cause) : cause));
    }

    private Completable verify(@Nullable Event<byte[]> event) {
        if (event == null || unverified.isEmpty() || !mayRevealOtherEvents(event)) {
            return Completable.complete();
        }
        long segment = EventJson.segmentOf(event.pointer()).id();
        return unverified.remove(segment)
                ? admin.head(stream)
                        .flatMapCompletable(
                                head -> verify(segment, head.offsets().getOrDefault(segment, 0L), event.pointer()))
                : Completable.complete();
    }

    private Completable verify(long segment, long head, EventPointer event) {
        long offset = event.offset();
        SegmentRange before = new SegmentRange(stream, segment, Math.min(head, offset), offset);
        return boundaryIn(admin, before, FIRST_DISTANCE_BYTES)
                .flatMapPublisher(
                        start -> reader.events(new SegmentRange(stream, segment, start, offset + event.length())))
                .map(Event::pointer)
                .takeUntil(real -> real.offset() + real.length() > offset)
                .any(real -> real.offset() == offset)
                .flatMapCompletable(isReal ->
                        isReal ? Completable.complete() : Completable.error(new ProtocolException(INVALID_FRAME)));
    }

    /** An event without metadata is either too large to inspect, or may be part of a value that its length would reveal. */
    private boolean mayRevealOtherEvents(Event<byte[]> event) {
        return event.timestamp().isEmpty()
                || (keys.matches(event.keyBytes())
                        && contentOf(event).anyMatch(EventBoundaryVerifier::mayContainHeader));
    }

    private static Stream<ByteBuffer> contentOf(Event<byte[]> event) {
        Stream.Builder<ByteBuffer> parts = Stream.builder();
        event.keyBytes().ifPresent(parts);
        if (event.hasValue()) {
            parts.add(ByteBuffer.wrap(event.value()));
        }
        for (Header header : event.headers()) {
            parts.add(StandardCharsets.UTF_8.encode(header.name()));
            if (!header.isNull()) {
                parts.add(ByteBuffer.wrap(header.value()));
            }
        }
        return parts.build();
    }

    private static boolean mayContainHeader(ByteBuffer bytes) {
        return IntStream.rangeClosed(bytes.position(), bytes.limit() - Integer.BYTES)
                .anyMatch(index -> bytes.getInt(index) == 0);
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
