/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.tier.StorageCompletionQueue;
import java.util.UUID;
import java.util.function.Consumer;

/** Commands that never leave the process. A partition submits most to itself, to continue work that spans several turns. */
public sealed interface InternalSegmentCommand extends SegmentCommand.Internal {
    /** Processes the storage responses queued in {@link StorageCompletionQueue}. */
    record StorageCompleted() implements InternalSegmentCommand {}

    /** Signals that a frame needed for a flush has been loaded. */
    record FrameLoaded(long frame) implements InternalSegmentCommand {}

    /**
     * Repeats {@link SegmentCommand.Disconnected} after the commands deferred at that time have run, since they may
     * have created new bindings for the connection.
     */
    record CleanUpConnection(long connection) implements InternalSegmentCommand {}

    /** Removes the expired attributes among those that follow an ID. */
    record ExpireAttributes(long number, UUID from) implements InternalSegmentCommand {}

    /**
     * Rewrites the chunks that contain truncated data, for a standalone server's compaction. Replies with
     * {@link SegmentReply.Ok} once they all await deletion.
     */
    record EraseTruncated() implements InternalSegmentCommand {}

    /**
     * Executes a listener's merge only if the source is a transient segment that holds whole events. Otherwise, replies with
     * {@link SegmentReply.BadArgument}.
     */
    record MergeEvents(SegmentCommand.Merge merge, boolean allowsReservedHeaders) implements InternalSegmentCommand {
        @Override
        public String segment() {
            return merge.segment();
        }
    }

    /**
     * Scans marked segments one at a time and resumes untracked work, such as work left by previous owners.
     *
     * @param from the lowest segment ID not yet scanned
     * @param marks the marks to match; a segment must have at least one
     * @param changes the sequence number of the last change to write to rows before scanning; see
     *     {@link DirtySegmentTracker}
     */
    record ScanSegments(long from, int marks, long changes) implements InternalSegmentCommand {}

    /**
     * A tiering task that may need rows that are not in memory. The task must access them before causing any side
     * effects, because it is re-executed after they are loaded.
     */
    record StorageTask(Consumer<Turn<SegmentCommand, SegmentReply>> task) implements InternalSegmentCommand {
        /**
         * Schedules a task in a separate turn. Runs {@code onRejected} instead if too many commands are waiting for rows.
         */
        public static void schedule(
                Turn<SegmentCommand, SegmentReply> turn,
                Consumer<Turn<SegmentCommand, SegmentReply>> task,
                Runnable onRejected) {
            turn.executeLater(new StorageTask(task), ReplyTo.ifLost(reason -> onRejected.run()));
        }
    }

    /** Flushes data to a row. It waits while the row store is backlogged. */
    record WriteInline(Consumer<Turn<SegmentCommand, SegmentReply>> task) implements InternalSegmentCommand {}

    /**
     * Continues a listing once the segments that changed up to sequence number {@code changes} have rows.
     *
     * @param isLegacy whether the command was a {@link SegmentCommand.ListTables}
     */
    record ResumeListing(String scope, String after, boolean isLegacy, long changes)
            implements InternalSegmentCommand {}
}
