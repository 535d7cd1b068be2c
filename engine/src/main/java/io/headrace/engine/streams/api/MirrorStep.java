/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import io.headrace.engine.codec.WireName;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A change at the source that is applied to a mirrored stream. All steps are idempotent. */
public sealed interface MirrorStep {

    /**
     * Creates the stream.
     *
     * @param history epoch 0 and the epochs that have not expired; only the last epoch's segments are created
     * @param lineage null if the source is in history 0
     */
    record Begin(
            StreamConfiguration configuration,
            List<Advance> history,
            @Nullable Lineage lineage) implements MirrorStep {
        public Begin {
            history = List.copyOf(history);
        }

        public Begin(StreamConfiguration configuration, List<Advance> history) {
            this(configuration, history, null);
        }
    }

    /** Applies a configuration without replacing any segments, and the lineage unless it is null. */
    record Configure(
            StreamConfiguration configuration, @Nullable Lineage lineage) implements MirrorStep {}

    /**
     * Starts the next epoch and seals the segments that it replaces.
     *
     * @param epoch the epoch number
     * @param createdMillis the creation time at the source
     * @param segments the epoch's segments, with their source IDs
     */
    record Advance(int epoch, long createdMillis, List<SegmentRange> segments) implements MirrorStep {
        public Advance {
            segments = List.copyOf(segments);
        }
    }

    /** Drops a segment's data before an offset. A shorter segment becomes empty, starting at that offset. */
    record Skip(long segmentId, long offset) implements MirrorStep {}

    /** Moves the head to a cut. Shorter segments become empty, starting at their offset in the cut. */
    record Truncate(StreamCut cut) implements MirrorStep {}

    /**
     * Records the bounds and position of the latest copied watermark. After the release, new watermarks continue from
     * it.
     */
    @WireName("Note")
    record RecordWatermark(long lower, long upper, StreamCut position) implements MirrorStep {}

    record Seal() implements MirrorStep {}

    /**
     * Converts the mirrored stream into a regular stream.
     *
     * @param lengths null if the copy is complete; otherwise those of the open segments, at which a new history starts
     */
    record Release(@Nullable StreamCut lengths) implements MirrorStep {}
}
