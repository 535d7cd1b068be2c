/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;

/**
 * Keeps the segments that can share a key with one reader. A group is the key range between two boundaries, or a whole stream
 * if it has none. Not thread-safe.
 */
final class SegmentGroups {

    /** Identifies a group by the start of its key range. */
    record Group(String stream, double low) {}

    private final Map<String, NavigableSet<Double>> boundaries = new HashMap<>();
    private final Map<Group, Integer> readers = new HashMap<>();

    /**
     * Divides a stream, before any of its segments is assigned.
     *
     * @param positions the positions in the key space that no unread segment crosses
     */
    void divide(String stream, Iterable<Double> positions) {
        NavigableSet<Double> sorted = new TreeSet<>();
        positions.forEach(sorted::add);
        boundaries.put(stream, sorted);
    }

    Group groupOf(SegmentSplit split) {
        String stream = SegmentNames.stream(split.splitId());
        NavigableSet<Double> positions = boundaries.get(stream);
        return new Group(stream, positions == null ? 0 : Objects.requireNonNullElse(positions.floor(split.low()), 0.0));
    }

    /** Returns the reader of a segment's group, or {@link SegmentLedger#ANY_READER} if it has none yet. */
    int readerOf(SegmentSplit split) {
        return readers.getOrDefault(groupOf(split), SegmentLedger.ANY_READER);
    }

    void setReader(SegmentSplit split, int reader) {
        readers.put(groupOf(split), reader);
    }
}
