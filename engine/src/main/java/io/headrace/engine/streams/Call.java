/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import org.jspecify.annotations.Nullable;

/** An idempotent call to a partition, retried until it receives one of its {@link FinalReplies}. */
sealed interface Call {

    /**
     * A call to the partition that owns a segment.
     *
     * @param mayHaveEnded whether a sealed or deleted segment also completes the call, because the workflow has a
     *     fallback
     */
    record ToSegment(SegmentCommand command, boolean mayHaveEnded) implements Call {
        ToSegment(SegmentCommand command) {
            this(command, false);
        }

        /** Returns true if the reply completes the call, false if the call must be retried. */
        boolean accepts(SegmentReply reply) {
            return (mayHaveEnded && isEnd(reply)) || FinalReplies.has(command, reply);
        }
    }

    /** A call to the partition that owns a scope. */
    record ToStream(StreamCommand command) implements Call {}

    /** Returns whether the reply indicates a sealed or deleted segment. */
    static boolean isEnd(@Nullable SegmentReply reply) {
        return reply instanceof SegmentReply.Sealed || reply instanceof SegmentReply.NoSuchSegment;
    }
}
