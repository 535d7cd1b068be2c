/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.tier.Completions;
import java.util.function.Consumer;

/** Internal commands that a partition submits to itself to continue work that spans several turns. */
public sealed interface OwnCommand extends SegmentCommand.Own {
    /** Processes the storage responses queued in {@link Completions}. */
    record StorageAnswered() implements OwnCommand {}

    /** Signals that a frame needed for a flush has been loaded. */
    record FrameLoaded(long frame) implements OwnCommand {}

    /**
     * Repeats {@link SegmentCommand.Disconnected} after the commands deferred at that time have run, since they may
     * have created new bindings for the connection.
     */
    record Forget(long connection) implements OwnCommand {}

    /** Loads a segment into memory. */
    record LoadSegment(long number) implements OwnCommand {}

    /**
     * Scans marked segments one at a time and resumes untracked work, such as work left by previous owners.
     *
     * @param from the lowest segment ID not yet scanned
     * @param marks the marks to match; a segment must have at least one
     * @param changes the sequence number of the last change to write to rows before scanning; see
     *     {@link ChangedSegments}
     */
    record Review(long from, int marks, long changes) implements OwnCommand {}

    /**
     * A tiering task that may need rows that are not in memory. The task must access them before causing any side
     * effects, because it is re-executed after they are loaded.
     */
    record StorageTask(Consumer<Turn<SegmentCommand, SegmentReply>> task) implements OwnCommand {
        /**
         * Schedules a task in a separate turn. Runs {@code refused} instead if too many commands are waiting for rows.
         */
        public static void begin(
                Turn<SegmentCommand, SegmentReply> turn,
                Consumer<Turn<SegmentCommand, SegmentReply>> task,
                Runnable refused) {
            turn.executeLater(new StorageTask(task), ReplyTo.ifLost(reason -> refused.run()));
        }
    }
}
