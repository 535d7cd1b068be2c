/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal;

import io.headrace.client.ConflictException;
import io.headrace.client.KeyRange;
import io.headrace.client.NotFoundException;
import io.headrace.client.SealedException;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.internal.control.StreamMetadataCalls;
import io.headrace.client.internal.loop.FanOutLimiter;
import io.headrace.client.internal.wire.StoreConnectionPool;
import io.headrace.client.spi.SegmentBounds;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.FailureReply.SegmentIsTruncated;
import io.headrace.codecs.wire.SegmentReply.SegmentAttribute;
import io.headrace.codecs.wire.SegmentReply.SegmentAttributeUpdated;
import io.headrace.codecs.wire.SegmentReply.SegmentTruncated;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.GetSegmentAttribute;
import io.headrace.codecs.wire.SegmentRequest.GetStreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.TruncateSegment;
import io.headrace.codecs.wire.SegmentRequest.UpdateSegmentAttribute;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/** Segment lookups, metadata queries and updates other than appends. Must be called on the event loop. */
public final class SegmentOperations {
    private SegmentOperations() {}

    /** Fetches a segment's start and end offsets. */
    public static Future<StreamSegmentInfo> info(LoopResources resources, String segment) {
        return resources
                .stores()
                .call(segment, StreamSegmentInfo.class, (id, token) -> new GetStreamSegmentInfo(id, segment, token));
    }

    /** Fetches a segment's retained range, or completes empty if the segment does not exist. */
    public static Future<Optional<SegmentBounds>> bounds(LoopResources resources, String segment) {
        return info(resources, segment)
                .map(info -> Optional.of(new SegmentBounds(info.startOffset(), info.writeOffset(), info.isSealed())))
                .recover(cause -> cause instanceof NotFoundException
                        ? Future.succeededFuture(Optional.empty())
                        : Future.failedFuture(cause));
    }

    /** Fetches a segment attribute, or {@link Long#MIN_VALUE} if the attribute is not set. */
    public static Future<Long> attribute(LoopResources resources, String segment, UUID attribute) {
        return resources
                .stores()
                .call(
                        segment,
                        SegmentAttribute.class,
                        (id, token) -> new GetSegmentAttribute(id, segment, attribute, token))
                .map(SegmentAttribute::value);
    }

    /**
     * Compares and sets a segment attribute. Completes with false if the current value is not {@code expected}, even if an
     * attempt whose response was lost has changed it.
     */
    public static Future<Boolean> updateAttribute(
            LoopResources resources, String segment, UUID attribute, long value, long expected) {
        return compareAndSet(resources, segment, attribute, value, expected)
                .map(outcome -> outcome == UpdateOutcome.APPLIED);
    }

    /** The outcome of a conditional update. */
    public enum UpdateOutcome {
        APPLIED,
        REJECTED,
        /** A retry was rejected, possibly because an earlier attempt was applied. */
        UNKNOWN
    }

    /** Like {@link #updateAttribute}, but tells a rejection from an unknown outcome. */
    public static Future<UpdateOutcome> compareAndSet(
            LoopResources resources, String segment, UUID attribute, long value, long expected) {
        int[] attempts = new int[1];
        return resources
                .stores()
                .call(segment, SegmentAttributeUpdated.class, (id, token) -> {
                    attempts[0]++;
                    return new UpdateSegmentAttribute(id, segment, attribute, value, expected, token);
                })
                .map(reply -> {
                    if (reply.success()) {
                        return UpdateOutcome.APPLIED;
                    }
                    return attempts[0] > 1 ? UpdateOutcome.UNKNOWN : UpdateOutcome.REJECTED;
                });
    }

    /** Deletes all bytes before {@code offset}. Idempotent. */
    public static Future<Void> truncate(LoopResources resources, String segment, long offset) {
        return resources
                .stores()
                .request(segment, (id, token) -> new TruncateSegment(id, segment, offset, token))
                .compose(reply -> reply instanceof SegmentTruncated || reply instanceof SegmentIsTruncated
                        ? Future.succeededFuture()
                        : Future.failedFuture(StoreConnectionPool.toError(segment, reply)));
    }

    /** Returns the qualified segment name. */
    public static String nameOf(StreamName stream, long segmentId) {
        return SegmentName.of(stream.scope(), stream.name(), segmentId).qualified();
    }

    /**
     * Fetches the end offsets of the current segments, keyed by segment ID. For a sealed stream, uses the segments of
     * the final epoch.
     */
    public static Future<Map<Long, Long>> tailOffsets(LoopResources resources, StreamName stream) {
        return latestSegmentIds(resources.streams(), stream).compose(ids -> {
            Map<Long, Long> offsets = new TreeMap<>();
            List<Future<Void>> requests = new ArrayList<>();
            FanOutLimiter limiter = new FanOutLimiter();
            for (long id : ids) {
                requests.add(limiter.submit(() -> info(resources, nameOf(stream, id)))
                        .map(info -> {
                            offsets.put(id, info.writeOffset());
                            return null;
                        }));
            }
            return Future.all(requests).map(offsets);
        });
    }

    /**
     * Fetches the segment IDs of the latest epoch. The controller returns no current segments for a sealed stream, but
     * it still lists the segments after a cut. A cut containing only the newest segment yields all segments of the
     * final epoch.
     */
    private static Future<List<Long>> latestSegmentIds(StreamMetadataCalls streams, StreamName stream) {
        return streams.currentSegments(stream).compose(current -> {
            if (current.isEmpty()) {
                return streams.head(stream)
                        .compose(head -> streams.segmentsBetween(stream, head, Map.of()))
                        .compose(all -> streams.segmentsBetween(stream, Map.of(Collections.max(all), 0L), Map.of()));
            }
            return Future.succeededFuture(
                    current.stream().map(StreamSegment::id).toList());
        });
    }

    /**
     * Fetches the stream's only current segment. Fails with {@link ConflictException} if there are several, or with
     * {@link SealedException} if the stream is sealed.
     */
    public static Future<StreamSegment> singleSegment(LoopResources resources, StreamName stream) {
        return resources.streams().currentSegments(stream).compose(current -> {
            if (current.isEmpty()) {
                return Future.failedFuture(new SealedException("stream " + stream + " is sealed"));
            }
            return current.size() == 1
                    ? Future.succeededFuture(current.get(0))
                    : Future.failedFuture(segmentCountError(stream, current.size()));
        });
    }

    /**
     * Fetches the ID of the only segment at the stream's head, even if the stream is sealed. Fails with
     * {@link ConflictException} if there are several.
     */
    public static Future<Long> singleAtHead(LoopResources resources, StreamName stream) {
        return resources
                .streams()
                .head(stream)
                .compose(head -> head.size() == 1
                        ? Future.succeededFuture(head.firstKey())
                        : Future.failedFuture(segmentCountError(stream, head.size())));
    }

    private static ConflictException segmentCountError(StreamName stream, int segments) {
        return new ConflictException("a byte stream must have exactly one segment, but " + stream + " has " + segments);
    }

    /** Returns the segment's key range, if known. */
    public static Optional<KeyRange> range(StreamSegment segment) {
        return segment.low() >= 0 && segment.low() < segment.high()
                ? Optional.of(new KeyRange(segment.low(), segment.high()))
                : Optional.empty();
    }
}
