/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.format.CutFormat;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A position in a stream, given as offsets in a set of segments that covers the key space.
 *
 * @param offsets byte offsets keyed by segment ID; {@link #END_OF_SEGMENT} for a segment that is entirely before the
 *     cut
 */
public record StreamCut(StreamName stream, SortedMap<Long, Long> offsets) {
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

    public StreamCut(StreamName stream, Map<Long, Long> offsets) {
        this(stream, new TreeMap<>(offsets));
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
}
