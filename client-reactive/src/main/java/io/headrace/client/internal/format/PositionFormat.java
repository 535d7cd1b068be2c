/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.format;

import io.headrace.client.KeyRange;
import io.headrace.client.Position;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.codecs.versioned.VersionedReader;
import io.headrace.codecs.versioned.VersionedWriter;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Serializes reader positions.
 *
 * <p>Revision 0: a map from utf segment name to compact i64 offset, where the maximum value denotes a finished segment.
 * Revision 1, omitted by older clients: a map from utf segment name to key range bounds, both -1 if unknown.
 * Revision 2, which Pravega skips: the i64 history, if it is known.
 */
public final class PositionFormat {
    private static final int VERSION = 0;
    private static final long FINISHED = VersionedWriter.MAX_COMPACT_LONG;
    private static final double UNKNOWN = -1;

    private PositionFormat() {}

    public static byte[] toBytes(Position position) {
        Consumer<VersionedWriter> offsets = fields -> fields.map(
                position.segments(),
                (segment, segmentPosition) -> fields.utf(segment)
                        .compactLong(segmentPosition.offset() < 0 ? FINISHED : segmentPosition.offset()));
        Consumer<VersionedWriter> ranges = fields -> fields.map(
                position.segments(),
                (segment, segmentPosition) -> fields.utf(segment)
                        .f64(segmentPosition.range().map(KeyRange::low).orElse(UNKNOWN))
                        .f64(segmentPosition.range().map(KeyRange::high).orElse(UNKNOWN)));
        return ByteArrayCodec.write(out -> position.history()
                .ifPresentOrElse(
                        history -> VersionedWriter.write(out, VERSION, offsets, ranges, fields -> fields.i64(history)),
                        () -> VersionedWriter.write(out, VERSION, offsets, ranges)));
    }

    public static Position fromBytes(byte[] bytes) {
        return ByteArrayCodec.read("position", bytes, PositionFormat::read);
    }

    private static Position read(ByteBuf in) {
        VersionedReader.VersionedObject revisions = VersionedReader.read(in, VERSION);
        Map<String, KeyRange> ranges = new HashMap<>();
        revisions.revision(1).ifPresent(fields -> {
            for (int remaining = fields.count(1); remaining > 0; remaining--) {
                String segment = fields.utf();
                double low = fields.f64();
                double high = fields.f64();
                if (low >= 0 && low < high && high <= 1) {
                    ranges.put(segment, new KeyRange(low, high));
                }
            }
        });
        VersionedReader fields = revisions.required(0);
        Map<String, SegmentPosition> positions = new HashMap<>();
        for (int remaining = fields.count(1); remaining > 0; remaining--) {
            String segment = fields.utf();
            long offset = fields.compactLong();
            positions.put(
                    segment,
                    new SegmentPosition(
                            offset == FINISHED ? SegmentPosition.FINISHED : offset,
                            Optional.ofNullable(ranges.get(segment))));
        }
        return new Position(new TreeMap<>(positions), CutFormat.readHistory(revisions, 2));
    }
}
