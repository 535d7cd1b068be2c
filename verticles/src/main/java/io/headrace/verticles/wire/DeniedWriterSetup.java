/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.wire.FailureReply.AuthTokenCheckFailed;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;

/**
 * Denies a writer setup after checking whether the writer has already appended to the segment. On {@code CHECK_FAILED},
 * a client gives up immediately and never completes its in-flight events, so that code is used only for new writers.
 * Existing writers receive {@code EXPIRED}; they retry with new tokens for a while and then fail their events.
 */
final class DeniedWriterSetup extends PendingRequest {
    private final WireConnection connection;
    private final long requestId;

    DeniedWriterSetup(WireConnection connection, long requestId, String segment) {
        super(connection, requestId, segment, -1, 0, reply -> {
            boolean isNew = ((SegmentReply.Attribute) reply).value() == SegmentCommand.NO_VALUE;
            return new AuthTokenCheckFailed(
                    requestId, isNew ? AuthTokenCheckFailed.CHECK_FAILED : AuthTokenCheckFailed.EXPIRED);
        });
        this.connection = connection;
        this.requestId = requestId;
    }

    /** Does not disclose whether the segment exists. */
    @Override
    void sendRejection(SegmentReply.Rejection rejection) {
        connection.send(new AuthTokenCheckFailed(requestId, AuthTokenCheckFailed.CHECK_FAILED));
    }
}
