/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.Position;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.ReadFrom;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Resolves a {@link ReadFrom} to a start position per segment ID. Must be called on the event loop. */
final class StartPositionResolver {
    private StartPositionResolver() {}

    static Future<SortedMap<Long, SegmentPosition>> resolve(LoopResources resources, StreamName stream, ReadFrom from) {
        if (from instanceof ReadFrom.Latest) {
            return SegmentOperations.tailOffsets(resources, stream).map(StartPositionResolver::toPositions);
        }
        if (from instanceof ReadFrom.Cut cut) {
            return Future.succeededFuture(toPositions(cut.cut().offsets()));
        }
        if (from instanceof ReadFrom.At at) {
            return Future.succeededFuture(positionsIn(at.position(), stream));
        }
        if (from instanceof ReadFrom.Time time) {
            return resources.streams().offsetsAt(stream, millis(time.time())).map(StartPositionResolver::toPositions);
        }
        return resources.streams().head(stream).map(StartPositionResolver::toPositions);
    }

    /** Returns the cut that the application has supplied as the start, or null if the server resolves the start. */
    static @Nullable StreamCut suppliedCut(StreamName stream, ReadFrom from) {
        if (from instanceof ReadFrom.At at) {
            SortedMap<Long, Long> offsets = new TreeMap<>();
            positionsIn(at.position(), stream)
                    .forEach((id, position) -> offsets.put(id, Math.max(position.offset(), StreamCut.END_OF_SEGMENT)));
            return new StreamCut(stream, offsets, at.position().history());
        }
        return from instanceof ReadFrom.Cut cut ? cut.cut() : null;
    }

    /**
     * Converts an instant to epoch milliseconds, rounded down to the server's one-second resolution and clamped to
     * avoid overflow.
     */
    private static long millis(Instant time) {
        return 1000 * Math.max(0, Math.min(time.getEpochSecond(), Long.MAX_VALUE / 1000));
    }

    static SortedMap<Long, SegmentPosition> positionsIn(Position position, StreamName stream) {
        SortedMap<Long, SegmentPosition> positions = new TreeMap<>();
        position.segments()
                .forEach((segment, segmentPosition) -> SegmentName.parse(segment)
                        .filter(name -> name.scopedStream().equals(stream.toString()))
                        .ifPresent(name -> positions.put(name.id(), segmentPosition)));
        if (positions.isEmpty()) {
            throw new IllegalArgumentException("position contains no segments of stream " + stream);
        }
        return positions;
    }

    private static SortedMap<Long, SegmentPosition> toPositions(Map<Long, Long> offsets) {
        SortedMap<Long, SegmentPosition> positions = new TreeMap<>();
        offsets.forEach((id, offset) -> positions.put(id, new SegmentPosition(offset, Optional.empty())));
        return positions;
    }
}
