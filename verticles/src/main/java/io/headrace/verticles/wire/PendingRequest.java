/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.wire.DamageNotice;
import io.headrace.codecs.wire.FailureReply.ErrorMessage;
import io.headrace.codecs.wire.FailureReply.NoSuchSegment;
import io.headrace.codecs.wire.FailureReply.SegmentAlreadyExists;
import io.headrace.codecs.wire.FailureReply.SegmentIsSealed;
import io.headrace.codecs.wire.FailureReply.SegmentIsTruncated;
import io.headrace.codecs.wire.FailureReply.WrongHost;
import io.headrace.codecs.wire.MirroredNotice;
import io.headrace.codecs.wire.RejectionNotice;
import io.headrace.codecs.wire.Reply;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.DamagedRange;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.verticles.wire.WireReplyQueue.QueuedReply;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An in-flight request other than an append or a segment read. Translates the partition's reply into a wire reply. */
class PendingRequest extends QueuedReply implements ReplyTo<SegmentReply> {
    private final WireConnection connection;
    private final long requestId;
    private final String segment;
    private final long offset;

    private final Function<SegmentReply, ? extends Reply> success;

    private int cost;
    private @Nullable SegmentReply reply;
    private String lostReason = "";
    private boolean notExecuted;

    /**
     * @param segment the segment name for error replies
     * @param offset the offset for error replies; -1 if the request has none
     * @param cost the bytes charged to the connection's budget; raised to the frame size if that is larger
     * @param success builds the reply unless the partition rejects the request
     */
    PendingRequest(
            WireConnection connection,
            long requestId,
            String segment,
            long offset,
            int cost,
            Function<SegmentReply, ? extends Reply> success) {
        this.connection = connection;
        this.requestId = requestId;
        this.segment = segment;
        this.offset = offset;
        this.cost = Math.max(cost, connection.frameBytes()) + FlowControl.REQUEST_OVERHEAD;
        this.success = success;
    }

    int cost() {
        return cost;
    }

    /** Returns the reply for a segment that this process does not own. */
    WrongHost wrongHost() {
        return new WrongHost(requestId, segment);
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
    public void notExecuted(String reason) {
        notExecuted = true;
        lost(reason);
    }

    @Override
    public boolean isAbandoned() {
        return connection.isClosed();
    }

    @Override
    void deliver() {
        int replyBytes = replyBytes();
        if (connection.flow().canReply(replyBytes)) {
            send();
            return;
        }
        FlowControl flow = connection.flow();
        if (replyBytes > cost) {
            if (flow.areRequestsOverdrawn()) {
                // The client can safely repeat a read.
                flow.onRequestCompleted(cost);
                connection.send(new WrongHost(
                        requestId,
                        segment,
                        "",
                        "the unread replies of " + flow.owner()
                                + " exceed their share of memory; retry after reading them"));
                return;
            }
            flow.onRequestSubmitted(replyBytes - cost);
            cost = replyBytes;
        }
        connection.defer(this);
    }

    /** Estimates the encoded size of the reply. One without table entries is about as large as its request at most. */
    int replyBytes() {
        int entryBytes = TableRequestHandlers.entryBytes(reply);
        return entryBytes > 0 ? entryBytes : cost - FlowControl.REQUEST_OVERHEAD;
    }

    /** Encodes the reply and releases the request's bytes. */
    void send() {
        connection.flow().onRequestCompleted(cost);
        SegmentReply result = reply;
        if (notExecuted) {
            connection.send(wrongHost());
        } else if (result == null) {
            connection.fail(lostReason);
        } else if (result instanceof SegmentReply.Rejection rejection) {
            sendRejection(rejection);
        } else {
            connection.send(success.apply(result));
        }
    }

    @Override
    void discard() {
        connection.flow().onRequestDiscarded(cost);
    }

    void sendRejection(SegmentReply.Rejection rejection) {
        connection.send(toErrorReply(rejection, requestId, segment, offset));
    }

    /** Translates the rejection of any request other than an append. */
    static Reply toErrorReply(SegmentReply.Rejection rejection, long requestId, String segment, long offset) {
        if (rejection instanceof SegmentReply.NoSuchSegment) {
            return new NoSuchSegment(requestId, segment, offset);
        } else if (rejection instanceof SegmentReply.Sealed) {
            return new SegmentIsSealed(requestId, segment, offset);
        } else if (rejection instanceof SegmentReply.Truncated truncated) {
            return new SegmentIsTruncated(requestId, segment, truncated.startOffset(), offset);
        } else if (rejection instanceof SegmentReply.Damaged damaged) {
            DamagedRange range = damaged.range();
            return new DamageNotice(
                            segment,
                            range.from(),
                            range.to(),
                            range.skipped() ? range.resumeOffset() : -1,
                            range.cause())
                    .toReply(requestId);
        } else if (rejection instanceof SegmentReply.AlreadyExists) {
            return new SegmentAlreadyExists(requestId, segment);
        } else if (rejection instanceof SegmentReply.BadArgument bad) {
            return new ErrorMessage(requestId, segment, bad.message(), ErrorMessage.ILLEGAL_ARGUMENT);
        } else if (rejection instanceof SegmentReply.WriteRejected rejected) {
            return RejectionNotice.toReply(requestId, segment, rejected.problem());
        } else if (rejection instanceof SegmentReply.Mirrored) {
            // Clients retry after WrongHost, and can succeed once the segment is released.
            return new WrongHost(requestId, segment, "", MirroredNotice.of("segment"));
        }
        throw new IllegalStateException("unexpected rejection for a non-append request: " + rejection);
    }
}
