/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.record.CombinedRecords;
import io.headrace.codecs.wire.AppendCommand.SetupAppend;
import io.headrace.codecs.wire.AppendReply.ConditionalCheckFailed;
import io.headrace.codecs.wire.AppendReply.DataAppended;
import io.headrace.codecs.wire.AppendStream;
import io.headrace.codecs.wire.FailureReply.AuthTokenCheckFailed;
import io.headrace.codecs.wire.FailureReply.InvalidEventNumber;
import io.headrace.codecs.wire.FailureReply.NoSuchSegment;
import io.headrace.codecs.wire.FailureReply.SegmentIsSealed;
import io.headrace.codecs.wire.RejectionNotice;
import io.headrace.codecs.wire.Reply;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.security.Authorizer;
import io.headrace.security.Operation;
import io.headrace.security.StoreToken;
import io.headrace.verticles.wire.WireReplyQueue.QueuedReply;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Forwards partition replies to one writer. Each setup on a connection creates a new instance. A partition replies to a
 * writer's appends in order, and unconditional appends that complete together share one acknowledgement.
 *
 * <p>An acknowledgement carries only the segment length after its last append. An append that does not directly follow
 * the writer's previous one is therefore acknowledged alone, so that the client can compute the offset of every event.
 */
final class WireWriterSession {
    /** Memory overhead per append, in bytes, for its intermediate objects and its reply. */
    static final int APPEND_OVERHEAD = 512;

    private final WireConnection connection;
    private final SetupAppend setup;
    private final StoreToken token;
    private final Operation operation;
    private final UUID id;
    private final String segment;
    private final int partition;
    private final boolean isStaging;

    /** Whether a lookup has shown that the stream does not store records. */
    private boolean storesValues;

    /** Whether the partition also logs a copy of each event, for a combined stream. */
    private boolean isCopied;

    private int appendsInFlight;

    /** Whether the partition has rejected an append, and therefore rejects the later ones. */
    private boolean isUnbound;

    /** The reply to the first rejected append. It is sent after the replies to all earlier appends. */
    private @Nullable Reply rejection;

    /** The latest unacknowledged append. The next append can share its acknowledgement. */
    private SegmentReply.@Nullable Appended appended;

    /** The event number preceding the first append in the pending acknowledgement. */
    private long previousEventNumber;

    private long requestId;

    /** The segment length after this writer's latest append, or -1 before the first. */
    private long endOffset = -1;

    /** @param token the token from the setup request */
    WireWriterSession(WireConnection connection, SetupAppend setup, int partition, StoreToken token) {
        this.connection = connection;
        this.setup = setup;
        this.id = setup.writerId();
        this.segment = setup.segment();
        this.partition = partition;
        this.isStaging = SegmentName.isTransientSegment(segment);
        this.token = token;
        this.operation = Authorizer.isAllowed(token, Operation.WRITE_STREAM, segment, connection.nowMillis())
                ? Operation.WRITE_STREAM
                : WireAccessFilter.operationOf(setup);
    }

    /** Returns false for the idle writer that a watermark reader sets up with only read access. */
    boolean mayAppend() {
        return operation != Operation.READ_STREAM;
    }

    /** Returns whether the writer's token still grants the access that it was set up with. */
    boolean isAuthorized(long nowMillis) {
        return Authorizer.isAllowed(token, operation, segment, nowMillis);
    }

    /** Closes the connection because the writer's token is no longer valid. The client then requests a new token. */
    void expire() {
        connection.send(new AuthTokenCheckFailed(setup.requestId(), AuthTokenCheckFailed.EXPIRED));
        connection.close("token of writer " + id + " for segment " + segment + " is no longer valid");
    }

    boolean mayUpdate() {
        return operation == Operation.WRITE_STREAM;
    }

    /** Returns whether the segment is transient. Its partition then checks the events, before it merges them. */
    boolean isStaging() {
        return isStaging;
    }

    boolean storesValues() {
        return storesValues;
    }

    boolean isCopied() {
        return isCopied;
    }

    void setCopied(boolean copied) {
        isCopied = copied;
    }

    void markStoresValues() {
        storesValues = true;
    }

    /**
     * Rejects an append and ends the session, because the acknowledgement of a later append would cover this one. The
     * other writers on the connection continue.
     */
    void reject(long appendRequestId, String problem) {
        if (rejection == null || appendsInFlight == 0) {
            rejection = RejectionNotice.toReply(appendRequestId, segment, problem);
            sendRejectionIfDue();
        }
    }

    boolean isRejected() {
        return rejection != null;
    }

    private void sendRejectionIfDue() {
        if (rejection != null && appendsInFlight == 0) {
            acknowledge();
            connection.send(rejection);
        }
    }

    StoreToken token() {
        return token;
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
    InFlightAppend trackAppend(AppendStream.Append append, int eventCount, RetainedBuffers buffers) {
        appendsInFlight++;
        long copyBytes = isCopied
                ? append.data().readableBytes() + (long) eventCount * CombinedRecords.overheadBytes(segment)
                : 0;
        return new InFlightAppend(append, buffers, (int) Math.min(copyBytes, CombinedRecords.MAX_BYTES));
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
    void closeConnection() {
        connection.close("writer " + id + " must be set up again for segment " + segment);
    }

    private void onReply(InFlightAppend append, @Nullable SegmentReply reply, String lostReason) {
        connection.flow().onRequestCompleted(append.cost);
        long previousEnd = endOffset;
        if (reply instanceof SegmentReply.Appended done) {
            endOffset = done.length();
        }
        if (reply instanceof SegmentReply.Appended latest
                && !append.conditional
                && endOffset - append.bytes == previousEnd) {
            if (appended == null) {
                previousEventNumber = latest.previousEventNumber();
                connection.writers().scheduleAck(this);
            }
            appended = latest;
            requestId = append.requestId;
        } else {
            acknowledge();
            replyIndividually(append, reply, lostReason);
        }
    }

    private void replyIndividually(InFlightAppend append, @Nullable SegmentReply reply, String lostReason) {
        if (reply instanceof SegmentReply.Appended done) {
            connection.send(new DataAppended(
                    id, done.eventNumber(), done.previousEventNumber(), append.requestId, done.length()));
        } else if (reply instanceof SegmentReply.ConditionFailed) {
            connection.send(new ConditionalCheckFailed(id, append.eventNumber, append.requestId));
        } else if (reply instanceof SegmentReply.Sealed) {
            connection.send(new SegmentIsSealed(append.requestId, segment, append.eventNumber));
        } else if (reply instanceof SegmentReply.NoSuchSegment) {
            connection.send(new NoSuchSegment(append.requestId, segment, -1));
        } else if (reply instanceof SegmentReply.WriteRejected rejected) {
            // It precedes any append that this listener has rejected.
            rejection = RejectionNotice.toReply(append.requestId, segment, rejected.problem());
            isUnbound = true;
        } else if (reply instanceof SegmentReply.InvalidEventNumber && isUnbound) {
            return; // the rejection covers the later appends
        } else if (reply instanceof SegmentReply.InvalidEventNumber) {
            connection.send(new InvalidEventNumber(id, append.requestId, append.eventNumber));
            closeConnection();
        } else if (reply == null) {
            connection.fail(lostReason);
        } else {
            connection.fail("append to segment " + segment + " was rejected: " + reply);
        }
    }

    /** An in-flight append. The partition may read the data until it replies, even if the connection closes first. */
    final class InFlightAppend extends QueuedReply implements ReplyTo<SegmentReply> {
        private final long requestId;
        private final long eventNumber;
        private final boolean conditional;
        private final int bytes;
        private final int cost;
        private final RetainedBuffers buffers;

        private @Nullable SegmentReply reply;
        private String lostReason = "";

        private InFlightAppend(AppendStream.Append append, RetainedBuffers buffers, int copyBytes) {
            this.requestId = append.requestId();
            this.eventNumber = append.eventNumber();
            this.conditional = append.expectedOffset() != AppendStream.UNCONDITIONAL;
            this.bytes = append.data().readableBytes();
            // The buffers also include the block padding.
            this.cost = Math.max(bytes, buffers.bytes()) + copyBytes + APPEND_OVERHEAD;
            this.buffers = buffers;
        }

        /** Returns the memory held by this append, in bytes. */
        int cost() {
            return cost;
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
        void deliver() {
            buffers.release();
            onReply(this, reply, lostReason);
            appendsInFlight--;
            sendRejectionIfDue();
        }

        @Override
        void discard() {
            buffers.release();
            connection.flow().onRequestDiscarded(cost);
        }
    }
}
