/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import io.netty.buffer.ByteBuf;
import java.util.UUID;

/** A client command on the append path. {@link AppendStream} assembles these commands into appends. */
public sealed interface AppendCommand extends WireCommand {

    /** Returns the writer ID, which is unique per client writer instance and segment. */
    UUID writerId();

    /** Binds a writer to a segment for subsequent appends on this connection. */
    record SetupAppend(long requestId, UUID writerId, String segment, String delegationToken)
            implements AppendCommand, Request {}

    /** The first part of an append. The following {@link AppendBlockEnd} describes its contents. */
    record AppendBlock(UUID writerId, ByteBuf data) implements AppendCommand {}

    /**
     * Completes an append.
     *
     * @param sizeOfWholeEvents the number of bytes in the block before its {@link PartialEvent} or {@link Padding}
     * @param data the remainder of the partial event; may be empty
     * @param numEvents the number of events in the append, at least 1
     * @param lastEventNumber the number of the last event
     * @param requestId the request ID of the writer's {@link SetupAppend}, or -1 if unknown
     */
    record AppendBlockEnd(
            UUID writerId, int sizeOfWholeEvents, ByteBuf data, int numEvents, long lastEventNumber, long requestId)
            implements AppendCommand {}

    /**
     * Appends one event if the segment has the expected length.
     *
     * @param event the event in stored form, including its header
     */
    record ConditionalAppend(UUID writerId, long eventNumber, long expectedOffset, ByteBuf event, long requestId)
            implements AppendCommand {}

    /** Appends raw bytes, counted as one event, if the segment has the expected length. */
    record ConditionalBlockEnd(UUID writerId, long eventNumber, long expectedOffset, ByteBuf data, long requestId)
            implements AppendCommand {}
}
