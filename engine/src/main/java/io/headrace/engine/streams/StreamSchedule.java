/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.api.StreamName;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Spreads streams evenly over a period. Each stream has a position on a ring that is derived from its name, so all
 * partition owners compute the same schedule.
 */
final class StreamSchedule {
    /** Number of positions on the ring. */
    static final long RING_SIZE = 1L << 32;

    /**
     * A stream's position on the ring.
     *
     * @param offset 0 to {@link #RING_SIZE} - 1
     */
    record Position(long offset, StreamName stream) implements Comparable<Position> {

        static Position of(StreamName stream) {
            // Similar names have similar hash codes; the multiplier spreads them out.
            int hash = (31 * stream.scope().hashCode() + stream.stream().hashCode()) * 0x9E3779B9;
            return new Position(Integer.toUnsignedLong(hash), stream);
        }

        /** Returns a key that sorts before every stream at the given offset. */
        static Position before(long offset) {
            return new Position(offset, new StreamName("", ""));
        }

        @Override
        public int compareTo(Position other) {
            int byOffset = Long.compare(offset, other.offset);
            return byOffset != 0 ? byOffset : stream.compareTo(other.stream);
        }
    }

    private final NavigableSet<Position> positions = new TreeSet<>();

    void set(StreamName stream, boolean scheduled) {
        if (scheduled) {
            positions.add(Position.of(stream));
        } else {
            positions.remove(Position.of(stream));
        }
    }

    /** Returns the next stream on the ring, or null at the end of the round. */
    @Nullable
    Position after(Position position) {
        return positions.higher(position);
    }
}
