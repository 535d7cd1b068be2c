/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The state of one segment in the {@link SegmentLedger}. Not thread-safe. */
final class LedgerEntry {

    static final int NO_READER = -1;
    static final long NOT_READY = -1;
    static final long NO_CHECKPOINT = Long.MAX_VALUE;

    enum Phase {
        /** Waiting for predecessors or for a reader. */
        UNASSIGNED,
        ASSIGNED,
        /** The reader was reset and has not yet reported its position. */
        LOST,
        FINISHED
    }

    /** The start position for the next reader, or the end position if the segment is finished. */
    SegmentSplit split;
    /** The predecessors that are not yet permanently finished. */
    final Set<String> predecessors;
    /** Null until looked up. */
    @Nullable
    List<String> successors;

    Phase phase = Phase.UNASSIGNED;
    /**
     * The reader that holds or has finished the segment, or {@link #NO_READER} once it is permanently
     * finished.
     */
    int reader = NO_READER;
    /** The reader that finished the segment, which is preferred for the successors. */
    int finisher = NO_READER;
    /** Whether the finisher holds back its watermark for this segment. */
    boolean holdsWatermark;
    /** The time at which the segment became assignable, disregarding the wait for a checkpoint. */
    long readyMillis = NOT_READY;

    /** A lower bound on the time of the remaining events, and of those of the successors. */
    long watermark = Long.MIN_VALUE;

    /**
     * Whether Flink may be ignoring the watermark. The successor of an idle segment inherits this until it advances, because
     * its reader has yet to catch up.
     */
    boolean isIdle;

    /**
     * The checkpoint by which the reader has caught up, if the segment resumed while a {@link BacklogHold} prevented that. It is
     * {@link #NO_CHECKPOINT} until one starts after the hold, and {@link Long#MIN_VALUE} for other segments. Successors inherit it.
     */
    long catchUpCheckpoint = Long.MIN_VALUE;

    /** Whether the segment was open for writing after the last discovery in its stream, and so precedes no known segment. */
    boolean isCurrent;

    /** The reader for which the unassigned segment is reserved. */
    int target = NO_READER;

    /** The first checkpoint that started after the reservation. */
    long targetCheckpoint = NO_CHECKPOINT;

    /** Non-null while all readers hold back their watermarks for the segment's backlog. */
    @Nullable
    BacklogHold backlog;

    LedgerEntry(SegmentSplit split, Collection<String> predecessors) {
        this.split = split;
        this.predecessors = new HashSet<>(predecessors);
        if (split.isFinished()) {
            phase = Phase.FINISHED;
        }
    }

    void unassign(SegmentSplit from) {
        split = from;
        phase = Phase.UNASSIGNED;
        reader = NO_READER;
        readyMillis = NOT_READY;
    }

    void finish(int readerId, long length) {
        split = split.finishedAt(length);
        phase = Phase.FINISHED;
        reader = readerId;
        finisher = readerId;
    }

    /**
     * Returns whether the segment is finished and its successors are known. Without the second condition, a pruned
     * segment could be re-added by a late successor lookup.
     */
    boolean isResolved() {
        return phase == Phase.FINISHED && successors != null;
    }
}
