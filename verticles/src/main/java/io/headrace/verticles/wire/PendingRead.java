/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.wire.FailureReply.AuthTokenCheckFailed;
import io.headrace.codecs.wire.FailureReply.WrongHost;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.ReplyRoom;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.security.Level;
import io.headrace.security.StoreToken;
import io.headrace.security.StoreToken.Verdict;
import io.headrace.verticles.wire.AnswerQueue.Answer;
import org.jspecify.annotations.Nullable;

/**
 * An in-flight read. The reply echoes the segment and offset, which readers use to match it to the request. Other
 * request fields are dropped, because many reads may be pending for a long time.
 */
final class PendingRead extends Answer implements ReplyTo<SegmentReply>, ReplyRoom {
    /** Minimum read size when the budget is full; roughly the size of an empty reply. */
    private static final int MIN_BYTES = 256;

    private final WireConnection connection;
    private final String segment;
    private final long offset;
    private final long requestId;
    private final StoreToken token;

    private @Nullable SegmentReply reply;
    private String lost = "";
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
    public int bytes() {
        long half = connection.flow().unsent().available() / 2;
        return (int) Math.max(MIN_BYTES, Math.min(half, Integer.MAX_VALUE));
    }

    @Override
    public void taken(int bytes) {
        reserved = bytes;
        connection.flow().unsent().reserve(bytes);
    }

    @Override
    public void reply(SegmentReply answer) {
        reply = answer;
        connection.answered(this);
    }

    @Override
    public void lost(String reason) {
        lost = reason;
        connection.answered(this);
    }

    @Override
    public boolean isAbandoned() {
        return connection.hasEnded();
    }

    @Override
    void deliver() {
        connection.flow().readAnswered();
        connection.flow().unsent().release(reserved); // the outbox reserves these bytes again
        SegmentReply answer = reply;
        if (answer instanceof SegmentReply.Data data
                && token.check(segment, Level.READ, System.currentTimeMillis()) != Verdict.ALLOWED) {
            data.data().release();
            connection.send(new AuthTokenCheckFailed(requestId, AuthTokenCheckFailed.EXPIRED));
        } else if (answer instanceof SegmentReply.Data data) {
            connection.send(
                    new SegmentRead(segment, offset, data.atTail(), data.endOfSegment(), data.data(), requestId));
        } else if (answer instanceof SegmentReply.Refusal refusal) {
            connection.send(PendingRequest.refusal(refusal, requestId, segment, offset));
        } else if (answer == null) {
            // The client can safely retry the read on the segment's current owner.
            connection.send(new WrongHost(requestId, segment, "", lost));
        } else {
            throw new IllegalStateException("unexpected reply to a read: " + answer);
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
