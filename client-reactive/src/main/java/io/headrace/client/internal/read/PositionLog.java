/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.Position;
import io.headrace.client.Position.SegmentPosition;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Tracks a reader's position at a cost of a few bytes per event, and builds a {@link Position} only on request. Written
 * on the event loop. A safely published {@link Snapshot} can be read from any thread, because the data it references no
 * longer changes.
 */
public final class PositionLog {
    private static final int MAX_STEPS = 1024;

    /** A set of base positions and the offset updates that followed. */
    private static final class Journal {
        final Map<String, SegmentPosition> base;
        final String[] segments = new String[MAX_STEPS];
        final long[] offsets = new long[MAX_STEPS];

        Journal(Map<String, SegmentPosition> base) {
            this.base = base;
        }
    }

    /** A point-in-time view of the log. */
    public record Snapshot(Journal journal, int steps, OptionalLong history) implements Supplier<Position> {
        @Override
        public Position get() {
            return new Position(new TreeMap<>(positions()), history);
        }

        private Map<String, SegmentPosition> positions() {
            Map<String, SegmentPosition> positions = new HashMap<>(journal.base);
            for (int i = 0; i < steps; i++) {
                if (i + 1 < steps && journal.segments[i].equals(journal.segments[i + 1])) {
                    continue; // superseded by the next step
                }
                long offset = journal.offsets[i];
                positions.computeIfPresent(
                        journal.segments[i], (segment, position) -> new SegmentPosition(offset, position.range()));
            }
            return positions;
        }
    }

    private Journal journal = new Journal(new HashMap<>());
    private int steps;

    /** Whether a {@link Snapshot} references the current journal, whose base positions must then not be modified. */
    private boolean isFrozen;

    /** Adds a segment or replaces its position. */
    public void put(String segment, SegmentPosition position) {
        mutablePositions().put(segment, position);
    }

    /** Removes a segment from the position. */
    public void remove(String segment) {
        mutablePositions().remove(segment);
    }

    /**
     * Returns the current positions for modification. They are copied only when necessary, since a reader may start
     * with thousands of segments.
     */
    private Map<String, SegmentPosition> mutablePositions() {
        if (isFrozen || steps > 0) {
            startNewJournal();
        }
        return journal.base;
    }

    /** Advances a tracked segment to {@code offset}. */
    public void advance(String segment, long offset) {
        if (steps == MAX_STEPS) {
            startNewJournal();
        }
        journal.segments[steps] = segment;
        journal.offsets[steps] = offset;
        steps++;
    }

    /** Returns a view without a history. */
    public Snapshot snapshot() {
        return snapshot(OptionalLong.empty());
    }

    Snapshot snapshot(OptionalLong history) {
        isFrozen = true;
        return new Snapshot(journal, steps, history);
    }

    private void startNewJournal() {
        journal = new Journal(snapshot().positions());
        steps = 0;
        isFrozen = false;
    }
}
