/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.Position;
import io.headrace.client.Position.Place;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks a reader's position at a cost of a few bytes per event, and builds a {@link Position} only on request. Written
 * on the event loop. A safely published {@link Snapshot} can be read from any thread, because the data it references no
 * longer changes.
 */
public final class PositionLog {
    private static final int STEPS = 1024;

    /** A set of base positions and the offset updates that followed. */
    private static final class History {
        final Map<String, Place> before;
        final String[] segments = new String[STEPS];
        final long[] offsets = new long[STEPS];

        History(Map<String, Place> before) {
            this.before = before;
        }
    }

    /** A point-in-time view of the log. */
    public record Snapshot(History history, int steps) {
        public Position position() {
            return new Position(places());
        }

        private Map<String, Place> places() {
            Map<String, Place> places = new HashMap<>(history.before);
            for (int i = 0; i < steps; i++) {
                long offset = history.offsets[i];
                places.computeIfPresent(history.segments[i], (segment, place) -> new Place(offset, place.range()));
            }
            return places;
        }
    }

    private History history = new History(new HashMap<>());
    private int steps;

    /** Whether a {@link Snapshot} references the current history, whose base positions must then not be modified. */
    private boolean isFinal;

    /** Adds a segment or replaces its position. */
    public void put(String segment, Place place) {
        changeable().put(segment, place);
    }

    /** Removes a segment from the position. */
    public void remove(String segment) {
        changeable().remove(segment);
    }

    /**
     * Returns the current positions for modification. They are copied only when necessary, since a reader may start
     * with thousands of segments.
     */
    private Map<String, Place> changeable() {
        if (isFinal || steps > 0) {
            begin();
        }
        return history.before;
    }

    /** Advances a tracked segment to {@code offset}. */
    public void step(String segment, long offset) {
        if (steps == STEPS) {
            begin();
        }
        history.segments[steps] = segment;
        history.offsets[steps] = offset;
        steps++;
    }

    public Snapshot now() {
        isFinal = true;
        return new Snapshot(history, steps);
    }

    private void begin() {
        history = new History(now().places());
        steps = 0;
        isFinal = false;
    }
}
