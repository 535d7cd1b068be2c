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
 * Passes replies from a partition to one writer; each set-up on a connection has its own instance. A partition answers
 * the appends of a writer in order. Unconditional appends that are answered together share one acknowledgement.
 */
final class Writer {
    /** Memory of an append beside its data, in bytes: the objects on its way, and its reply. */
    static final int APPEND_OVERHEAD = 512;

    private final WireConnection connection;
    private final SetupAppend setup;
    private final StoreToken token;
    private final UUID id;
    private final String segment;
    private final int partition;

    /** The newest append that is not acknowledged yet: the next one can share its acknowledgement. */
    private SegmentReply.@Nullable Appended appended;

    /** The event number before the first append of that acknowledgement. */
    private long previousEventNumber;

    private long requestId;

    /** @param token with which it was set up */
    Writer(WireConnection connection, SetupAppend setup, int partition, StoreToken token) {
        this.connection = connection;
        this.setup = setup;
        this.id = setup.writerId();
        this.segment = setup.segment();
        this.partition = partition;
        this.token = token;
    }

    /** Whether its token is still enough. */
    boolean isAllowed(long nowMillis) {
        return token.check(segment, Level.READ_UPDATE, nowMillis) == Verdict.ALLOWED;
    }

    /** Ends the connection because the token of the writer is not enough any more; the client asks for another one. */
    void expire() {
        connection.send(new AuthTokenCheckFailed(setup.requestId(), AuthTokenCheckFailed.EXPIRED));
        connection.end("the token of writer " + id + " for " + segment + " does not count any more");
    }

    SetupAppend setup() {
        return setup;
    }

    /** Index of the partition that has the segment. */
    int partition() {
        return partition;
    }

    String segment() {
        return segment;
    }

    /** What gets the reply to an append that is handed over, and then releases its buffers. */
    Sent sent(AppendStream.Append append, RetainedBuffers buffers) {
        return new Sent(append, buffers);
    }

    /** Sends the acknowledgement that was held back to cover more appends. */
    void acknowledge() {
        SegmentReply.Appended last = appended;
        if (last != null) {
            appended = null;
            connection.send(new DataAppended(id, last.eventNumber(), previousEventNumber, requestId, last.length()));
        }
    }

    /** Ends the connection because the partition does not know the writer; the client sets it up again on another one. */
    void endConnection() {
        connection.end("writer " + id + " has to be set up again for " + segment);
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
            connection.fail("an append to " + segment + " was refused: " + reply);
        }
    }

    /** An append in flight. Its partition may read its data until it has answered, even if the connection ends before. */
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
            // The buffers also have the padding of a block.
            this.cost = Math.max(append.data().readableBytes(), buffers.bytes()) + APPEND_OVERHEAD;
            this.buffers = buffers;
        }

        /** The memory that it holds, in bytes. */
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
