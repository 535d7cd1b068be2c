/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

/**
 * What a job allows the source to do with its segments and subtasks.
 *
 * @param mayMove whether a successor may go to a subtask that has read none of its predecessors
 * @param buffersEvents whether an operator keeps a subtask's last events until the next watermark or checkpoint, even if the
 *     subtask becomes idle
 * @param discoversStreams whether another stream can appear after all known ones have ended
 */
record HandoverPolicy(
        KeyOrder keyOrder, boolean mayMove, boolean buffersEvents, Idleness idleness, boolean discoversStreams) {

    HandoverPolicy(KeyOrder keyOrder, boolean mayMove) {
        this(keyOrder, mayMove, false, Idleness.PER_SUBTASK, false);
    }

    /** How the source keeps a successor's events from overtaking those of its predecessors. */
    enum KeyOrder {
        /** A segment that changes subtasks waits for a checkpoint, which flushes the earlier events. */
        BY_CHECKPOINT,
        /** One subtask reads all segments that can share a key; see {@link SegmentGroups}. */
        BY_SUBTASK,
        /** The job does not need the order. */
        NONE
    }

    /**
     * When a subtask without active segments may become idle. The next operator then follows its other inputs, and its watermark
     * cannot return to that of the source.
     */
    enum Idleness {
        /** At any time. The other subtasks hold back every operator that this one feeds. */
        PER_SUBTASK,
        /** Only with all other subtasks, because it meets another input before it meets them. */
        PER_SOURCE,
        /** Only once no event can follow, because the source meets an input that can finish, whose final watermark ends event time. */
        AT_END
    }
}
