/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ClosedException;
import io.headrace.client.DamagedDataException;
import io.headrace.client.DeadLetter;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.KeyRange;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReaderOptions;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamName;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.LoopResources;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads a group's replayed dead letters from the server. Confined to the event loop. */
record ServerReplaySource(
        LoopResources resources, GroupConsumer.Streams streams, StreamName group, ReaderOptions options)
        implements ReplaySource {
    private static final Logger LOG = LoggerFactory.getLogger(ServerReplaySource.class);

    @Override
    public Future<Optional<Event<ByteBuffer>>> read(EventPointer letter) {
        ReaderOptions limited = ReaderOptions.defaults().withMaxValueBytes(options.maxValueBytes());
        return resources
                .loop()
                .toFuture(streams.authorize(letter.segment())
                        .andThen(streams.fetch(letter, limited))
                        .map(this::original))
                .recover(cause -> recover(letter, cause));
    }

    /** The headers of an event that is too large to be read with its value are checked when the subscriber fetches it. */
    private Optional<Event<ByteBuffer>> original(Event<ByteBuffer> letter) {
        return letter.hasValue() || letter.isTombstone()
                ? DeadLetter.originalOf(letter, group.toString())
                : Optional.of(letter);
    }

    private Future<Optional<Event<ByteBuffer>>> recover(EventPointer letter, Throwable cause) {
        if (cause instanceof RejectedException
                || cause instanceof UnavailableException
                || cause instanceof ClosedException
                || (cause instanceof DamagedDataException damage && damage.resumeOffset() < 0)) {
            return Future.failedFuture(cause);
        }
        LOG.debug("Failed to read dead letter {}", letter, cause);
        return Future.succeededFuture(Optional.empty());
    }

    /** A segment outlives the epoch that created it, and is then part of the oldest retained one. */
    @Override
    public Future<KeyRange> rangeOf(String segment) {
        SegmentName name = SegmentName.parse(segment).orElseThrow();
        StreamName stream = new StreamName(name.scope(), name.stream());
        return resources
                .streams()
                .retainedEpoch(stream, name.epoch())
                .compose(retained -> retained.map(Future::succeededFuture)
                        .orElseGet(() -> resources.streams().epochSegments(stream, name.epoch())))
                .map(segments -> segments.stream()
                        .filter(candidate -> candidate.id() == name.id())
                        .findFirst()
                        .map(found -> new KeyRange(found.low(), found.high()))
                        .orElseThrow(() -> new NotFoundException("segment " + segment + " does not exist")));
    }
}
