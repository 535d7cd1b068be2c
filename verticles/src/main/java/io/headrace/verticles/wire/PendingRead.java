/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.wire.FailureReply.AuthTokenCheckFailed;
import io.headrace.codecs.wire.FailureReply.WrongHost;
import io.headrace.codecs.wire.Request;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.headrace.codecs.wire.TableRequest.ReadTableEntries;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.ReplyCapacity;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.security.Authorizer;
import io.headrace.security.Operation;
import io.headrace.security.StoreToken;
import io.headrace.verticles.wire.WireReplyQueue.QueuedReply;
import org.jspecify.annotations.Nullable;

/**
 * An in-flight read that may wait for data. It keeps few request fields, because many reads may be pending for a long
 * time.
 */
abstract class PendingRead extends QueuedReply implements ReplyTo<SegmentReply>, ReplyCapacity {
    /** Minimum read size when the budget is full; roughly the size of an empty reply. */
    private static final int MIN_BYTES = 256;

    final WireConnection connection;
    final String segment;
    final long offset;
    final long requestId;

    /** The bytes charged to the owner while the read is pending. */
    final int cost;
    /** Checked again on delivery, because the permission may be revoked while the read waits. */
    private final StoreToken token;

    private @Nullable SegmentReply reply;
    private String lostReason = "";
    private int reserved;

    /** @param offset the offset for error replies; -1 if the request has none */
    PendingRead(WireConnection connection, Request read, long offset, int cost) {
        this.cost = cost;
        this.token = connection.accessFilter().token(read);
        this.connection = connection;
        this.segment = read.segment();
        this.offset = offset;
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
        connection.flow().bindings().removeRead(segment, cost);
        connection.flow().unsent().release(reserved); // the outbox reserves these bytes again
        SegmentReply result = reply;
        if (result instanceof SegmentReply.Rejection rejection) {
            connection.send(PendingRequest.toErrorReply(rejection, requestId, segment, offset));
        } else if (result == null) {
            // The client can safely retry the read on the segment's current owner.
            connection.send(new WrongHost(requestId, segment, "", lostReason));
        } else if (Authorizer.isAllowed(token, operation(), segment, connection.nowMillis())) {
            send(result);
        } else {
            releaseData();
            connection.send(new AuthTokenCheckFailed(requestId, AuthTokenCheckFailed.EXPIRED));
        }
    }

    @Override
    void discard() {
        connection.flow().bindings().discardRead(cost);
        connection.flow().unsent().release(reserved);
        releaseData();
    }

    private void releaseData() {
        if (reply instanceof SegmentReply.Data data) {
            data.data().release();
        }
    }

    abstract Operation operation();

    /** Sends a successful reply and takes ownership of its data. */
    abstract void send(SegmentReply result);

    /** A read of segment data. The reply echoes the segment and offset, which readers use to match it to the request. */
    static final class OfSegment extends PendingRead {
        OfSegment(WireConnection connection, ReadSegment read) {
            super(connection, read, read.offset(), BindingTracker.bytesOf(read.segment()));
        }

        @Override
        Operation operation() {
            return Operation.READ_STREAM;
        }

        @Override
        void send(SegmentReply result) {
            SegmentReply.Data data = (SegmentReply.Data) result;
            connection.send(
                    new SegmentRead(segment, offset, data.atTail(), data.endOfSegment(), data.data(), requestId));
        }
    }

    /** A table watch that waits for a change. */
    static final class OfTable extends PendingRead {
        OfTable(WireConnection connection, ReadTableEntries read) {
            super(
                    connection,
                    read,
                    -1,
                    BindingTracker.bytesOf(read.segment())
                            + read.args().fromKey().readableBytes()
                            + read.args().toKey().readableBytes());
        }

        @Override
        Operation operation() {
            return Operation.READ_TABLE;
        }

        @Override
        void send(SegmentReply result) {
            connection.send(TableRequestHandlers.toWatchReply(requestId, segment, result));
        }
    }
}
