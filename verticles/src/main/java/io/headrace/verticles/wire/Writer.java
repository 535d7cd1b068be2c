/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.headrace.codecs.wire.AppendReply.ConditionalCheckFailed;
import io.headrace.codecs.wire.AppendReply.DataAppended;
import io.headrace.codecs.wire.AppendStream;
import io.headrace.codecs.wire.FailureReply.AuthTokenCheckFailed;
import io.headrace.codecs.wire.FailureReply.InvalidEventNumber;
import io.headrace.codecs.wire.FailureReply.NoSuchSegment;
import io.headrace.codecs.wire.FailureReply.SegmentIsSealed;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.security.Level;
import io.headrace.security.StoreToken;
import io.headrace.security.StoreToken.Verdict;
import io.headrace.verticles.wire.AnswerQueue.Answer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Forwards partition replies to one writer. Each setup on a connection creates a new instance. A partition replies to a
 * writer's appends in order, and unconditional appends that complete together share one acknowledgement.
 */
final class Writer {
    /** Memory overhead per append, in bytes, for its intermediate objects and its reply. */
    static final int APPEND_OVERHEAD = 512;

    private final WireConnection connection;
    private final SetupAppend setup;
    private final StoreToken token;
    private final UUID id;
    private final String segment;
    private final int partition;

    /** The latest unacknowledged append. The next append can share its acknowledgement. */
    private SegmentReply.@Nullable Appended appended;

    /** The event number preceding the first append in the pending acknowledgement. */
    private long previousEventNumber;

    private long requestId;

    /** @param token the token from the setup request */
    Writer(WireConnection connection, SetupAppend setup, int partition, StoreToken token) {
        this.connection = connection;
        this.setup = setup;
        this.id = setup.writerId();
        this.segment = setup.segment();
        this.partition = partition;
        this.token = token;
    }

    /** Returns whether the writer's token still authorizes appends. */
    boolean isAllowed(long nowMillis) {
        return token.check(segment, Level.READ_UPDATE, nowMillis) == Verdict.ALLOWED;
    }

    /** Closes the connection because the writer's token is no longer valid. The client then requests a new token. */
    void expire() {
        connection.send(new AuthTokenCheckFailed(setup.requestId(), AuthTokenCheckFailed.EXPIRED));
        connection.end("token of writer " + id + " for segment " + segment + " is no longer valid");
    }

    SetupAppend setup() {
        return setup;
    }

    /** Returns the index of the partition that owns the segment. */
    int partition() {
        return partition;
    }

    String segment() {
        return segment;
    }

    /** Creates the handler that receives the reply to an append and then releases its buffers. */
    Sent sent(AppendStream.Append append, RetainedBuffers buffers) {
        return new Sent(append, buffers);
    }

    /** Sends the pending cumulative acknowledgement, if any. */
    void acknowledge() {
        SegmentReply.Appended last = appended;
        if (last != null) {
            appended = null;
            connection.send(new DataAppended(id, last.eventNumber(), previousEventNumber, requestId, last.length()));
        }
    }

    /**
     * Closes the connection because the writer is not registered with the partition. The client repeats the setup on a
     * new connection.
     */
    void endConnection() {
        connection.end("writer " + id + " must be set up again for segment " + segment);
    }

    private void answer(Sent append, @Nullable SegmentReply reply, String lost) {
        connection.flow().requestBytes().release(append.cost);
        if (reply instanceof SegmentReply.Appended now && !append.conditional) {
            if (appended == null) {
                previousEventNumber = now.previousEventNumber();
                connection.writers().acknowledgeLater(this);
            }
            appended = now;
            requestId = append.requestId;
        } else {
            acknowledge();
            answerAlone(append, reply, lost);
        }
    }

    private void answerAlone(Sent append, @Nullable SegmentReply reply, String lost) {
        if (reply instanceof SegmentReply.Appended done) {
            connection.send(new DataAppended(
                    id, done.eventNumber(), done.previousEventNumber(), append.requestId, done.length()));
        } else if (reply instanceof SegmentReply.ConditionFailed) {
            connection.send(new ConditionalCheckFailed(id, append.eventNumber, append.requestId));
        } else if (reply instanceof SegmentReply.Sealed) {
            connection.send(new SegmentIsSealed(append.requestId, segment, append.eventNumber));
        } else if (reply instanceof SegmentReply.NoSuchSegment) {
            connection.send(new NoSuchSegment(append.requestId, segment, -1));
        } else if (reply instanceof SegmentReply.InvalidEventNumber) {
            connection.send(new InvalidEventNumber(id, append.requestId, append.eventNumber));
            endConnection();
        } else if (reply == null) {
            connection.fail(lost);
        } else {
            connection.fail("append to segment " + segment + " was rejected: " + reply);
        }
    }

    /** An in-flight append. The partition may read the data until it replies, even if the connection closes first. */
    final class Sent extends Answer implements ReplyTo<SegmentReply> {
        private final long requestId;
        private final long eventNumber;
        private final boolean conditional;
        private final int cost;
        private final RetainedBuffers buffers;

        private @Nullable SegmentReply reply;
        private String lost = "";

        private Sent(AppendStream.Append append, RetainedBuffers buffers) {
            this.requestId = append.requestId();
            this.eventNumber = append.eventNumber();
            this.conditional = append.expectedOffset() != AppendStream.UNCONDITIONAL;
            // The buffers also include the block padding.
            this.cost = Math.max(append.data().readableBytes(), buffers.bytes()) + APPEND_OVERHEAD;
            this.buffers = buffers;
        }

        /** Returns the memory held by this append, in bytes. */
        int cost() {
            return cost;
        }

        @Override
        public void reply(SegmentReply given) {
            reply = given;
            connection.answered(this);
        }

        @Override
        public void lost(String reason) {
            lost = reason;
            connection.answered(this);
        }

        @Override
        void deliver() {
            buffers.release();
            answer(this, reply, lost);
        }

        @Override
        void discard() {
            buffers.release();
            connection.flow().discarded(cost);
        }
    }
}
