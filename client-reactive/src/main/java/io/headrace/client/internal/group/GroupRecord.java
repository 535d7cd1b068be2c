/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.KeyRange;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.StreamName;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A change to a {@link GroupState}. Segments are identified by qualified name. Offsets are in bytes, and -1 denotes the
 * end of a segment.
 */
public sealed interface GroupRecord {

    /**
     * Initializes or resets the group.
     *
     * @param starts the start positions by segment
     * @param ends the end offsets by segment, where {@link Long#MAX_VALUE} denotes the end of the segment; successors
     *     of these segments are not read
     */
    record Start(GroupConfig config, Map<String, SegmentPosition> starts, Map<String, Long> ends)
            implements GroupRecord {
        public Start {
            starts = Map.copyOf(starts);
            ends = Map.copyOf(ends);
        }
    }

    /** Replaces the entire state. */
    record Replace(GroupState state) implements GroupRecord {}

    /** Adds a reader. Other clients ignore its dead-letter stream. */
    record AddReader(String reader, Optional<StreamName> deadLetterStream) implements GroupRecord {
        public AddReader(String reader) {
            this(reader, Optional.empty());
        }
    }

    /**
     * Removes a reader that has left or was marked offline.
     *
     * @param offsets the resume offsets for the reader's segments; missing entries default to the offsets in the state
     */
    record RemoveReader(String reader, Map<String, Long> offsets) implements GroupRecord {
        public RemoveReader {
            offsets = Map.copyOf(offsets);
        }
    }

    record ReleaseSegment(String reader, String segment, long offset) implements GroupRecord {}

    record AcquireSegment(String reader, String segment) implements GroupRecord {}

    /**
     * Reports a reader's progress.
     *
     * @param distance a measure of the reader's load
     */
    record UpdateDistance(String reader, long distance, Map<String, SegmentPosition> positions) implements GroupRecord {
        public UpdateDistance {
            positions = Map.copyOf(positions);
        }
    }

    /**
     * A successor segment.
     *
     * @param predecessors the IDs of all its predecessors
     */
    record FutureSegment(Set<Long> predecessors, Optional<KeyRange> range) {
        public FutureSegment {
            predecessors = Set.copyOf(predecessors);
        }
    }

    /** Records that a reader has finished reading a segment. */
    record CompleteSegment(
            String reader, String segment, Optional<KeyRange> range, Map<String, FutureSegment> successors)
            implements GroupRecord {
        public CompleteSegment {
            successors = Map.copyOf(successors);
        }
    }

    /**
     * Records that a reader has passed a checkpoint, with its offsets in all assigned segments.
     *
     * @param progress replaces the progress in these segments; other clients ignore it
     */
    record PassCheckpoint(
            String checkpoint, String reader, Map<String, Long> offsets, Map<String, SegmentProgress> progress)
            implements GroupRecord {
        public PassCheckpoint {
            offsets = Map.copyOf(offsets);
            progress = Map.copyOf(progress);
        }

        public PassCheckpoint(String checkpoint, String reader, Map<String, Long> offsets) {
            this(checkpoint, reader, offsets, Map.of());
        }

        /** Passes a checkpoint that is never created, which only stores the offsets and the progress. */
        static PassCheckpoint commit(String reader, Map<String, Long> offsets, Map<String, SegmentProgress> progress) {
            return new PassCheckpoint("_COMMIT_", reader, offsets, progress);
        }
    }

    /** Initiates a checkpoint for all readers. */
    record CreateCheckpoint(String checkpoint) implements GroupRecord {}

    /** Clears all checkpoints older than the named one. */
    record ClearCheckpointsBefore(String checkpoint) implements GroupRecord {}

    /** Records whether the last checkpoint has been published to the controller. */
    record SetPublished(boolean published) implements GroupRecord {}

    /** Records whether a reset is in progress. */
    record SetUpdating(boolean updating) implements GroupRecord {}

    /** Cancels the checkpoints in progress. */
    record RemoveOutstandingCheckpoints() implements GroupRecord {}
}
