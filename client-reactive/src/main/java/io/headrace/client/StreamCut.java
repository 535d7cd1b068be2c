/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.format.CutFormat;
import java.util.Collections;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A position in a stream, given as offsets in a set of segments that covers the key space.
 *
 * @param offsets byte offsets keyed by segment ID; {@link #END_OF_SEGMENT} for a segment that is entirely before the
 *     cut
 * @param history the {@linkplain StreamLineage history} in which the cut was issued. If it is empty, the cut is accepted even if
 *     it follows lost events. It is serialized, but not compared by {@link #equals}
 */
public record StreamCut(StreamName stream, SortedMap<Long, Long> offsets, OptionalLong history) {
    /** The offset that denotes the end of a sealed segment. */
    public static final long END_OF_SEGMENT = -1;

    /** @throws IllegalArgumentException if {@code offsets} is empty or contains a value less than -1 */
    public StreamCut {
        if (offsets.isEmpty()) {
            throw new IllegalArgumentException("stream cut must have at least one offset");
        }
        if (Collections.min(offsets.values()) < END_OF_SEGMENT) {
            throw new IllegalArgumentException("stream cut offsets must be at least -1, got " + offsets);
        }
        offsets = Collections.unmodifiableSortedMap(new TreeMap<>(offsets));
    }

    /** Creates a cut without a history. */
    public StreamCut(StreamName stream, SortedMap<Long, Long> offsets) {
        this(stream, offsets, OptionalLong.empty());
    }

    /** Creates a cut without a history. */
    public StreamCut(StreamName stream, Map<Long, Long> offsets) {
        this(stream, new TreeMap<>(offsets));
    }

    /** Returns a copy with the given history, without checking that it belongs to it. */
    public StreamCut withHistory(OptionalLong newHistory) {
        return new StreamCut(stream, offsets, newHistory);
    }

    /** Serializes this cut in the Pravega-compatible binary format. */
    public byte[] toBytes() {
        return CutFormat.toBytes(this);
    }

    /**
     * Deserializes a cut written by {@link #toBytes} or by the Pravega client.
     *
     * @throws IllegalArgumentException if the bytes are not a valid stream cut or represent the empty, unbounded cut
     */
    public static StreamCut fromBytes(byte[] bytes) {
        return CutFormat.fromBytes(bytes);
    }

    /** Returns this cut in the Pravega-compatible text format. */
    public String toText() {
        return CutFormat.toText(this);
    }

    /**
     * Parses a cut written by {@link #toText} or by the Pravega client.
     *
     * @throws IllegalArgumentException if the text is not a valid stream cut or is {@code UNBOUNDED}
     */
    public static StreamCut parse(String text) {
        return CutFormat.parse(text);
    }

    @Override
    public final boolean equals(@Nullable Object other) {
        return other instanceof StreamCut that && stream.equals(that.stream) && offsets.equals(that.offsets);
    }

    @Override
    public final int hashCode() {
        return 31 * stream.hashCode() + offsets.hashCode();
    }

    @Override
    public final String toString() {
        return "StreamCut[stream=" + stream + ", offsets=" + offsets
                + (history.orElse(0) == 0 ? "" : ", history=" + history.getAsLong()) + "]";
    }
}
