/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.format;

import io.headrace.client.KeyRange;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.StreamName;
import io.headrace.codecs.versioned.VersionedReader;
import io.headrace.codecs.versioned.VersionedWriter;
import io.headrace.codecs.wire.WireFormatException;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Serializes fields common to reader group records. Segments are encoded by name, offsets as i64, and key ranges as two
 * f64 values, both -1 if the range is unknown.
 */
final class GroupFieldCodec {
    private static final double UNKNOWN = -1;
    private static final int MIN_OFFSET_BYTES = 10;

    private GroupFieldCodec() {}

    static void writeOffsets(VersionedWriter fields, Map<String, Long> offsets) {
        fields.map(
                new TreeMap<>(offsets), (segment, offset) -> fields.utf(segment).i64(offset));
    }

    static SortedMap<String, Long> readOffsets(VersionedReader fields) {
        SortedMap<String, Long> offsets = new TreeMap<>();
        for (int remaining = fields.count(MIN_OFFSET_BYTES); remaining > 0; remaining--) {
            offsets.put(fields.utf(), fields.i64());
        }
        return offsets;
    }

    static void writeRange(VersionedWriter fields, Optional<KeyRange> range) {
        fields.f64(range.map(KeyRange::low).orElse(UNKNOWN))
                .f64(range.map(KeyRange::high).orElse(UNKNOWN));
    }

    static Optional<KeyRange> readRange(VersionedReader fields) {
        double low = fields.f64();
        double high = fields.f64();
        return low >= 0 && low < high && high <= 1 ? Optional.of(new KeyRange(low, high)) : Optional.empty();
    }

    /** Writes each segment's name, key range and offset. */
    static void writePositions(VersionedWriter fields, Map<String, SegmentPosition> positions) {
        fields.map(new TreeMap<>(positions), (segment, position) -> {
            fields.utf(segment);
            writeRange(fields, position.range());
            fields.i64(position.offset());
        });
    }

    static SortedMap<String, SegmentPosition> readPositions(VersionedReader fields) {
        SortedMap<String, SegmentPosition> positions = new TreeMap<>();
        for (int remaining = fields.count(MIN_OFFSET_BYTES); remaining > 0; remaining--) {
            String segment = fields.utf();
            Optional<KeyRange> range = readRange(fields);
            positions.put(segment, new SegmentPosition(fields.i64(), range));
        }
        return positions;
    }

    static void writeIds(VersionedWriter fields, SortedSet<Long> ids) {
        fields.compactInt(ids.size());
        ids.forEach(fields::i64);
    }

    static SortedSet<Long> readIds(VersionedReader fields) {
        SortedSet<Long> ids = new TreeSet<>();
        for (int remaining = fields.count(Long.BYTES); remaining > 0; remaining--) {
            ids.add(fields.i64());
        }
        return ids;
    }

    static StreamName readStream(VersionedReader fields) {
        try {
            return StreamName.of(fields.utf());
        } catch (IllegalArgumentException e) {
            throw new WireFormatException("invalid stream in a reader group's state: " + e.getMessage());
        }
    }
}
