/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.read;

import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.codecs.flow.LruMap;
import java.util.Arrays;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Remembers recently verified event boundaries, because the time index of old data has gaps of 16 MiB or more. Entries never
 * become wrong, since segment numbers are not reused within a stream's history. Thread-safe.
 */
final class EventBoundaryCache {
    private static final int MAX_SEGMENTS = 2_048;
    private static final int OFFSETS_PER_SEGMENT = 16;

    private record Key(StreamName stream, OptionalLong history, long segment) {
        Key(StreamCut position, long segment) {
            this(position.stream(), position.history(), segment);
        }
    }

    /** The newest offset comes first. Unused places hold 0, which is always a boundary. */
    private final Map<Key, long[]> offsets = new LruMap<>(MAX_SEGMENTS);

    /** Returns the highest known boundary at or before an offset, or 0, in the stream and history of a position. */
    synchronized long floor(StreamCut position, long segment, long offset) {
        long[] known = offsets.get(new Key(position, segment));
        return known == null
                ? 0
                : Arrays.stream(known)
                        .filter(boundary -> boundary <= offset)
                        .max()
                        .orElse(0);
    }

    synchronized void add(StreamCut position, long segment, long boundary) {
        long[] known = offsets.computeIfAbsent(new Key(position, segment), key -> new long[OFFSETS_PER_SEGMENT]);
        System.arraycopy(known, 0, known, 1, known.length - 1);
        known[0] = boundary;
    }
}
