/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.control.StreamMetadataCalls;
import io.headrace.client.internal.producer.ProducerEntry.Session;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Corrects a claimed {@link ProducerEntry} that contradicts the stream's segments. A rebuild from long-term storage
 * restores each segment to a different time, so the entry can be missing, behind the events or ahead of them. The segments
 * are authoritative, because they store each number with its event. Confined to the event loop.
 */
final class ProducerEntryRepair {
    private static final long DELETED = -1;

    private final StreamMetadataCalls streams;
    private final StreamName stream;
    private final ProducerEntry entry;
    private final ProducerFencer fencer;

    ProducerEntryRepair(StreamMetadataCalls streams, StreamName stream, ProducerEntry entry, ProducerFencer fencer) {
        this.streams = streams;
        this.stream = stream;
        this.entry = entry;
        this.fencer = fencer;
    }

    /** Checks the session's segments, and the current ones, which would discard events with the numbers that they know. */
    Future<Void> run() {
        return streams.currentSegments(stream).compose(current -> {
            if (current.isEmpty()) {
                return Future.succeededFuture();
            }
            Session session = entry.session();
            int epoch = StreamMetadataCalls.epochOf(current);
            if (session.epoch() < epoch) {
                return streams.retainedEpoch(stream, session.epoch())
                        .compose(recorded -> check(recorded.orElse(current), current));
            }
            // The session's epoch is later only if the stream metadata was rolled back.
            return entry.updateSession(session.inEpoch(epoch)).compose(updated -> check(current, current));
        });
    }

    private Future<Void> check(List<StreamSegment> recorded, List<StreamSegment> current) {
        Set<StreamSegment> known = Set.copyOf(recorded);
        List<StreamSegment> later =
                current.stream().filter(segment -> !known.contains(segment)).toList();
        return highestIn(recorded)
                .compose(inRecorded -> highestIn(later).compose(inLater -> {
                    Session session = entry.session();
                    long highest = Math.max(inRecorded, inLater);
                    if (!session.isParallel() && (session.isOpen() ? inLater : highest) > entry.number()) {
                        // Each segment may have lost its own last events, which leaves the same gaps as a parallel
                        // session.
                        boolean mayHaveGaps = recorded.size() + later.size() > 1;
                        return entry.updateSession(session.opened(StreamMetadataCalls.epochOf(recorded), mayHaveGaps));
                    }
                    return highest < entry.number() ? rewindIfLost() : Future.succeededFuture();
                }));
    }

    private Future<Long> highestIn(List<StreamSegment> segments) {
        List<Future<Long>> numbers = segments.stream()
                .map(segment -> unlessDeleted(entry.lastSequenceIn(segment.id())))
                .toList();
        return Future.all(numbers)
                .map(all -> numbers.stream().map(Future::result).reduce(0L, Math::max));
    }

    /** Lowers the entry's number if no segment has reached it. That is certain only while no segment was truncated away. */
    private Future<Void> rewindIfLost() {
        return streams.head(stream).compose(head -> {
            if (head.keySet().stream().anyMatch(id -> SegmentName.epochOf(id) > 0)) {
                return Future.succeededFuture();
            }
            return unlessDeleted(streams.segmentsBetween(stream, head, Map.of()).compose(fencer::confirmHighest))
                    .compose(highest -> highest != DELETED && highest < entry.number()
                            ? entry.rewind(highest)
                            : Future.succeededFuture());
        });
    }

    private static Future<Long> unlessDeleted(Future<Long> number) {
        return number.recover(cause ->
                cause instanceof TruncatedException ? Future.succeededFuture(DELETED) : Future.failedFuture(cause));
    }
}
