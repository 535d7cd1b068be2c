/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.StreamSegment;
import io.headrace.client.internal.control.MirrorCalls.Epoch;
import java.util.Map;
import java.util.TreeMap;

/**
 * How far a stream has been copied.
 *
 * @param epoch the current one at the target; without segments if the stream is sealed there
 * @param lengths where its segments end there, by id
 */
record Mirrored(Epoch epoch, Map<Long, Long> lengths) {
    Mirrored {
        lengths = Map.copyOf(lengths);
    }

    /** The same with a segment that ends elsewhere. */
    Mirrored with(long segment, long length) {
        Map<Long, Long> next = new TreeMap<>(lengths);
        next.put(segment, length);
        return new Mirrored(epoch, next);
    }

    /** In the next epoch, whose new segments are empty. */
    Mirrored in(Epoch next) {
        Map<Long, Long> left = new TreeMap<>();
        for (StreamSegment segment : next.segments()) {
            left.put(segment.id(), lengths.getOrDefault(segment.id(), 0L));
        }
        return new Mirrored(next, left);
    }

    /** Bytes of these segments that are not here. */
    long missing(Seen seen) {
        long bytes = 0;
        for (Map.Entry<Long, SegmentBounds> segment : seen.allBounds().entrySet()) {
            SegmentBounds bounds = segment.getValue();
            long from = Math.max(bounds.start(), lengths.getOrDefault(segment.getKey(), 0L));
            bytes += Math.max(0, bounds.end() - from);
        }
        return bytes;
    }

    boolean isSealed() {
        return epoch.segments().isEmpty();
    }
}
