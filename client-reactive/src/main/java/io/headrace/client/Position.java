/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.format.PositionFormat;
import io.headrace.codecs.name.SegmentName;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A reader's position in each of its segments.
 *
 * @param segments the per-segment positions, keyed by qualified segment name
 * @param history see {@link StreamCut#history}; empty in a reader group, which stores its position on the server
 */
public record Position(SortedMap<String, SegmentPosition> segments, OptionalLong history) {

    /**
     * A reader's position in one segment.
     *
     * @param offset the byte offset, or {@link #FINISHED} if the segment is fully read
     * @param range the segment's key range, if known
     */
    public record SegmentPosition(long offset, Optional<KeyRange> range) {
        /** The offset that denotes the end of a sealed segment. */
        public static final long FINISHED = -1;
    }

    public Position {
        segments = Collections.unmodifiableSortedMap(new TreeMap<>(segments));
    }

    /** Creates a position without a history. */
    public Position(SortedMap<String, SegmentPosition> segments) {
        this(segments, OptionalLong.empty());
    }

    /** Creates a position without a history. */
    public Position(Map<String, SegmentPosition> segments) {
        this(new TreeMap<>(segments));
    }

    /**
     * Returns the offsets for one stream as a stream cut.
     *
     * @throws IllegalArgumentException if this position contains no segments of that stream
     */
    public StreamCut toStreamCut(StreamName stream) {
        SortedMap<Long, Long> offsets = new TreeMap<>();
        segments.forEach((segment, position) -> SegmentName.parse(segment)
                .filter(name ->
                        name.scope().equals(stream.scope()) && name.stream().equals(stream.name()))
                .ifPresent(name -> offsets.put(name.id(), position.offset())));
        return new StreamCut(stream, offsets, history);
    }

    /** Serializes this position in the Pravega-compatible binary format. */
    public byte[] toBytes() {
        return PositionFormat.toBytes(this);
    }

    /**
     * Deserializes a position written by {@link #toBytes} or by the Pravega client.
     *
     * @throws IllegalArgumentException if the bytes are not a valid position
     */
    public static Position fromBytes(byte[] bytes) {
        return PositionFormat.fromBytes(bytes);
    }

    @Override
    public final boolean equals(@Nullable Object other) {
        return other instanceof Position that && segments.equals(that.segments);
    }

    @Override
    public final int hashCode() {
        return segments.hashCode();
    }

    @Override
    public final String toString() {
        return "Position[segments=" + segments + (history.orElse(0) == 0 ? "" : ", history=" + history.getAsLong())
                + "]";
    }
}
