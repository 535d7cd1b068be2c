/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.StreamSegment;
import io.headrace.client.spi.SegmentBounds;
import io.headrace.mirror.endpoint.StreamEpoch;
import java.util.Map;
import java.util.TreeMap;

/**
 * The state of a mirrored stream on the target.
 *
 * @param epoch the target's current epoch, which has no segments if the stream is sealed
 * @param lengths the segment lengths, keyed by segment ID
 */
record TargetSnapshot(StreamEpoch epoch, Map<Long, Long> lengths) {
    TargetSnapshot {
        lengths = Map.copyOf(lengths);
    }

    /** Returns a copy with one segment length replaced. */
    TargetSnapshot withLength(long segment, long length) {
        Map<Long, Long> next = new TreeMap<>(lengths);
        next.put(segment, length);
        return new TargetSnapshot(epoch, next);
    }

    /** Returns a copy advanced to the next epoch, whose new segments are empty. */
    TargetSnapshot advanceTo(StreamEpoch next) {
        Map<Long, Long> nextLengths = new TreeMap<>();
        for (StreamSegment segment : next.segments()) {
            nextLengths.put(segment.id(), lengths.getOrDefault(segment.id(), 0L));
        }
        return new TargetSnapshot(next, nextLengths);
    }

    /** Returns the number of bytes in the source snapshot that have not been copied. */
    long missingBytes(SourceSnapshot source) {
        long bytes = 0;
        for (Map.Entry<Long, SegmentBounds> segment : source.allBounds().entrySet()) {
            SegmentBounds bounds = segment.getValue();
            long from = Math.max(bounds.start(), lengths.getOrDefault(segment.getKey(), 0L));
            bytes += Math.max(0, bounds.end() - from);
        }
        return bytes;
    }

    boolean isSealed() {
        return epoch.segments().isEmpty();
    }

    /** Returns whether the stream was never written, scaled or sealed. */
    boolean isUnused() {
        return !isSealed() && epoch.number() == 0 && lengths.values().stream().allMatch(length -> length == 0);
    }
}
