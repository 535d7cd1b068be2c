/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Tracks dirty segments, which are newer than their rows, in the order they became dirty. Rows are written
 * incrementally to keep each turn short.
 */
public final class DirtySegmentTracker {
    /** Maximum number of rows written per turn. A checkpoint may start once at most this many remain. */
    private static final int MAX_ROWS_PER_TURN = 128;

    /** A turn stops writing rows after this many bytes. */
    private static final int MAX_BYTES_PER_TURN = 64 << 10;

    /** Maximum number of passes before a checkpoint is forced, since segments keep changing while rows are written. */
    private static final int MAX_PASSES = 4;

    private final SegmentRows rows;
    private final int rowsPerTurn;
    private final Set<Segment> segments = new LinkedHashSet<>();
    private long lastSequence;

    /**
     * The current pre-checkpoint pass, starting at 1, or 0 if none is in progress. It ends at change {@link #passEnd}.
     */
    private int pass;

    private long passEnd;

    /**
     * Creates an empty tracker.
     *
     * @param capacity the number of idle segments that stay in memory
     */
    public DirtySegmentTracker(SegmentRows rows, int capacity) {
        this.rows = rows;
        this.rowsPerTurn = Math.min(MAX_ROWS_PER_TURN, capacity);
    }

    void add(Segment segment) {
        if (segment.dirtySequence == 0) {
            segment.dirtySequence = ++lastSequence;
            segments.add(segment);
        }
    }

    /** Stops tracking a segment without writing its rows. */
    void remove(Segment segment) {
        if (segment.dirtySequence != 0) {
            segment.dirtySequence = 0;
            segments.remove(segment);
        }
    }

    /** Writes one segment's rows. Returns false if the per-turn limit allowed only a partial write. */
    boolean write(Segment segment) {
        if (segment.dirtySequence != 0) {
            rows.writePieces(segment, MAX_BYTES_PER_TURN);
            if (!PieceRows.allPagesWritten(segment)) {
                return false;
            }
            remove(segment);
            rows.write(segment);
        }
        return true;
    }

    /** Writes the rows of all dirty segments. */
    void writeAll() {
        segments.forEach(segment -> {
            segment.dirtySequence = 0;
            rows.write(segment);
        });
        segments.clear();
    }

    /** Returns the sequence number of the last change that made a segment dirty. */
    public long lastSequence() {
        return lastSequence;
    }

    /**
     * Writes the rows of dirty segments, up to the per-turn limit.
     *
     * @param until the {@linkplain #lastSequence sequence number} of the last change to write
     * @return true if all changes up to {@code until} have been written
     */
    public boolean write(long until) {
        Iterator<Segment> oldest = segments.iterator();
        int bytes = 0;
        for (int left = rowsPerTurn; left > 0 && bytes < MAX_BYTES_PER_TURN && oldest.hasNext(); left--) {
            Segment segment = oldest.next();
            if (segment.dirtySequence > until) {
                return true;
            }
            bytes += rows.writePieces(segment, MAX_BYTES_PER_TURN - bytes);
            if (!PieceRows.allPagesWritten(segment)) {
                return false;
            }
            oldest.remove();
            segment.dirtySequence = 0;
            bytes += rows.write(segment);
        }
        return !oldest.hasNext() || segments.iterator().next().dirtySequence > until;
    }

    /**
     * Writes rows ahead of a checkpoint, up to the per-turn limit. Returns true once the checkpoint can start and write
     * the rest.
     */
    boolean prepareCheckpoint() {
        if (pass == 0) {
            pass = 1;
            passEnd = lastSequence;
        }
        boolean passComplete = write(passEnd);
        if (passComplete && (segments.size() <= rowsPerTurn || pass == MAX_PASSES)) {
            pass = 0;
            return true;
        }
        if (passComplete) {
            pass++;
            passEnd = lastSequence;
        }
        return false;
    }
}
