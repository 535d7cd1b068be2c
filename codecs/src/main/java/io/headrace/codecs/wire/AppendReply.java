/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import java.util.UUID;

/** A reply to an append command. */
public sealed interface AppendReply extends Reply {

    /**
     * Confirms that the writer may start appending.
     *
     * @param lastEventNumber all events up to this number are stored; {@link #NEVER_WROTE} if the writer has no stored
     *     events
     */
    record AppendSetup(long requestId, String segment, UUID writerId, long lastEventNumber) implements AppendReply {
        public static final long NEVER_WROTE = Long.MIN_VALUE;
    }

    /**
     * Acknowledges that all events up to {@code eventNumber} are durable.
     *
     * @param previousEventNumber the previously acknowledged event number
     * @param currentSegmentWriteOffset the segment length after the append
     */
    record DataAppended(
            UUID writerId, long eventNumber, long previousEventNumber, long requestId, long currentSegmentWriteOffset)
            implements AppendReply {}

    /**
     * Indicates that a conditional append was rejected because the segment length did not match. No data was stored.
     */
    record ConditionalCheckFailed(UUID writerId, long eventNumber, long requestId) implements AppendReply {}
}
