/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi;

import io.headrace.client.TablePosition;
import io.headrace.client.TableRange;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongUnaryOperator;

/**
 * Ties the positions of a table watch to its key range. It mixes a hash of the range into the modification times. A watch of another
 * range cannot recover them, so the server treats the position as one of another history, and sends a snapshot. Unlike a new field,
 * this also works if a gateway of version 0.4.0 receives the position. Immutable.
 *
 * <p>Positions of the whole table are not masked, and are therefore valid for any range.
 */
public final class TablePositionMask {
    /** Marks a masked time. It is far above any real one, and fits in a position's text. */
    private static final long MASKED = 1L << 61;

    /** The bits to invert, or 0 for the whole table. */
    private final long bits;

    private TablePositionMask(long bits) {
        this.bits = bits;
    }

    /** Returns the mask of a range. It is the same in every process and version. */
    public static TablePositionMask of(TableRange range) {
        if (range instanceof TableRange.Secondaries keys) {
            return ofBounds(List.of(keys.primary(), keys.from(), keys.to()));
        }
        TableRange.Primaries keys = (TableRange.Primaries) range;
        return keys.equals(TableRange.all()) ? new TablePositionMask(0) : ofBounds(List.of(keys.from(), keys.to()));
    }

    private static TablePositionMask ofBounds(List<ByteBuffer> bounds) {
        ByteBuffer encoded = ByteBuffer.allocate(bounds.stream()
                .mapToInt(bound -> Integer.BYTES + bound.remaining())
                .sum());
        bounds.forEach(bound -> encoded.putInt(bound.remaining()).put(bound.duplicate()));
        long hash = UUID.nameUUIDFromBytes(encoded.array()).getLeastSignificantBits();
        return new TablePositionMask(MASKED | (hash & (MASKED - 1)));
    }

    /** Returns whether the range is the whole table, whose positions stay unchanged. */
    public boolean isEmpty() {
        return bits == 0;
    }

    /** Converts a position of the server to one that is valid only for this range. */
    public TablePosition apply(TablePosition position) {
        return mapTimes(position, millis -> millis ^ bits);
    }

    /** Converts a watcher's position to one for the server, which recognizes it only if it covers this range. */
    public TablePosition remove(TablePosition position) {
        return mapTimes(position, millis -> (millis & MASKED) == 0 ? millis : millis ^ bits);
    }

    private TablePosition mapTimes(TablePosition position, LongUnaryOperator function) {
        if (isEmpty()) {
            return position;
        }
        Map<Long, TablePosition.Segment> segments = new HashMap<>(position.segments());
        segments.replaceAll((id, segment) ->
                new TablePosition.Segment(segment.length(), function.applyAsLong(segment.modifiedMillis())));
        return new TablePosition(segments);
    }
}
