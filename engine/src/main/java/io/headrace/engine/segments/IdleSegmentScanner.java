/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.Turn;
import java.util.function.BiConsumer;

/**
 * Visits the unsealed segments that have a scaling policy, to find idle ones without a {@link LoadMeter}. It visits one
 * segment per tick, because each report loads a stream.
 */
final class IdleSegmentScanner {
    private static final long NEVER = Long.MAX_VALUE;

    private final SegmentsState state;
    private final BiConsumer<Segment, Turn<SegmentCommand, SegmentReply>> visitor;
    private long nextPassMillis = NEVER;

    /** The lowest segment ID that the current pass has not visited, or 0 between passes. */
    private long position;

    private long changes;
    private boolean isBusy;

    IdleSegmentScanner(SegmentsState state, BiConsumer<Segment, Turn<SegmentCommand, SegmentReply>> visitor) {
        this.state = state;
        this.visitor = visitor;
    }

    /** Requests a pass at the given time, unless an earlier one has yet to start. */
    void schedule(long millis) {
        nextPassMillis = Math.min(nextPassMillis, millis);
    }

    void tick(Turn<SegmentCommand, SegmentReply> turn) {
        if (position == 0 && turn.now() >= nextPassMillis) {
            nextPassMillis = NEVER;
            position = 1;
            changes = state.dirtySegments().lastSequence();
        }
        if (position != 0 && !isBusy) {
            isBusy = true;
            InternalSegmentCommand.StorageTask.schedule(turn, this::step, () -> isBusy = false);
        }
    }

    /** Writes dirty segments first, because segments are enumerated by their rows. */
    private void step(Turn<SegmentCommand, SegmentReply> turn) {
        if (state.dirtySegments().write(changes)) {
            SegmentRows.ScanResult marked = state.rows().nextMarked(position, SegmentRows.MEASURED);
            Segment segment = marked.segment() == 0 ? null : state.find(marked.segment());
            position = marked.next();
            if (segment != null) {
                visitor.accept(segment, turn);
                state.onScanned(segment);
            }
        }
        isBusy = false;
    }
}
