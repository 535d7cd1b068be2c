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
final class Schedule {
    /** Number of positions on the ring. */
    static final long FACE = 1L << 32;

    /**
     * A stream's position on the ring.
     *
     * @param at 0 to {@link #FACE} - 1
     */
    record Place(long at, StreamName stream) implements Comparable<Place> {

        static Place of(StreamName stream) {
            // Similar names have similar hash codes; the multiplier spreads them out.
            int hash = (31 * stream.scope().hashCode() + stream.stream().hashCode()) * 0x9E3779B9;
            return new Place(Integer.toUnsignedLong(hash), stream);
        }

        /** Returns a key that sorts before every stream at the given offset. */
        static Place before(long at) {
            return new Place(at, new StreamName("", ""));
        }

        @Override
        public int compareTo(Place other) {
            int byPlace = Long.compare(at, other.at);
            return byPlace != 0 ? byPlace : stream.compareTo(other.stream);
        }
    }

    private final NavigableSet<Place> places = new TreeSet<>();

    void set(StreamName stream, boolean present) {
        if (present) {
            places.add(Place.of(stream));
        } else {
            places.remove(Place.of(stream));
        }
    }

    /** Returns the next stream on the ring, or null at the end of the round. */
    @Nullable
    Place after(Place place) {
        return places.higher(place);
    }
}
