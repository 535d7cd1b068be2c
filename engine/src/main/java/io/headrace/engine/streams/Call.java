/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.StreamCommand;
import org.jspecify.annotations.Nullable;

/** An idempotent call to a partition, retried until it receives one of its {@link TerminalReplies}. */
sealed interface Call {

    /**
     * A call to the partition that owns a segment.
     *
     * @param allowSealedOrDeleted whether a sealed or deleted segment also completes the call, because the workflow has a
     *     fallback
     */
    record ToSegment(SegmentCommand command, boolean allowSealedOrDeleted) implements Call {
        ToSegment(SegmentCommand command) {
            this(command, false);
        }

        /** Returns true if the reply completes the call, false if the call must be retried. */
        boolean accepts(SegmentReply reply) {
            return (allowSealedOrDeleted && isSealedOrDeleted(reply)) || TerminalReplies.isTerminal(command, reply);
        }
    }

    /** A call to the partition that owns a scope. */
    record ToStream(StreamCommand command) implements Call {}

    /** Returns whether the reply indicates a sealed or deleted segment. */
    static boolean isSealedOrDeleted(@Nullable SegmentReply reply) {
        return reply instanceof SegmentReply.Sealed || reply instanceof SegmentReply.NoSuchSegment;
    }
}
