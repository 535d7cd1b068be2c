/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.wire.FailureReply.AuthTokenCheckFailed;
import io.headrace.codecs.wire.FailureReply.WrongHost;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.ReplyCapacity;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.security.Authorizer;
import io.headrace.security.Operation;
import io.headrace.security.StoreToken;
import io.headrace.verticles.wire.WireReplyQueue.QueuedReply;
import org.jspecify.annotations.Nullable;

/**
 * An in-flight read. The reply echoes the segment and offset, which readers use to match it to the request. Other
 * request fields are dropped, because many reads may be pending for a long time.
 */
final class PendingRead extends QueuedReply implements ReplyTo<SegmentReply>, ReplyCapacity {
    /** Minimum read size when the budget is full; roughly the size of an empty reply. */
    private static final int MIN_BYTES = 256;

    private final WireConnection connection;
    private final String segment;
    private final long offset;
    private final long requestId;
    private final StoreToken token;

    private @Nullable SegmentReply reply;
    private String lostReason = "";
    private int reserved;

    /**
     * @param token the request's token, rechecked on delivery because the permission may be revoked while the read
     *     waits
     */
    PendingRead(WireConnection connection, ReadSegment read, StoreToken token) {
        this.token = token;
        this.connection = connection;
        this.segment = read.segment();
        this.offset = read.offset();
        this.requestId = read.requestId();
    }

    /**
     * Returns half of the remaining budget. This leaves capacity for the next read, so replies exceed the limits only
     * slightly.
     */
    @Override
    public int availableBytes() {
        long half = connection.flow().unsent().available() / 2;
        return (int) Math.max(MIN_BYTES, Math.min(half, Integer.MAX_VALUE));
    }

    @Override
    public void reserve(int bytes) {
        reserved = bytes;
        connection.flow().unsent().reserve(bytes);
    }

    @Override
    public void reply(SegmentReply result) {
        reply = result;
        connection.enqueueReply(this);
    }

    @Override
    public void lost(String reason) {
        lostReason = reason;
        connection.enqueueReply(this);
    }

    @Override
    public boolean isAbandoned() {
        return connection.isClosed();
    }

    @Override
    void deliver() {
        connection.flow().onReadCompleted();
        connection.flow().unsent().release(reserved); // the outbox reserves these bytes again
        SegmentReply result = reply;
        if (result instanceof SegmentReply.Data data
                && !Authorizer.isAllowed(token, Operation.READ_STREAM, segment, connection.nowMillis())) {
            data.data().release();
            connection.send(new AuthTokenCheckFailed(requestId, AuthTokenCheckFailed.EXPIRED));
        } else if (result instanceof SegmentReply.Data data) {
            connection.send(
                    new SegmentRead(segment, offset, data.atTail(), data.endOfSegment(), data.data(), requestId));
        } else if (result instanceof SegmentReply.Rejection rejection) {
            connection.send(PendingRequest.toErrorReply(rejection, requestId, segment, offset));
        } else if (result == null) {
            // The client can safely retry the read on the segment's current owner.
            connection.send(new WrongHost(requestId, segment, "", lostReason));
        } else {
            throw new IllegalStateException("unexpected reply to a read: " + result);
        }
    }

    @Override
    void discard() {
        connection.flow().unsent().release(reserved);
        if (reply instanceof SegmentReply.Data data) {
            data.data().release();
        }
    }
}
