/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.verticles.wire.WireReplyQueue.QueuedReply;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Asks a stream's partition whether the stream stores records. The connection executes no other command meanwhile, which
 * keeps its commands in order. If the partition does not respond, the connection is closed and the client retries.
 */
final class StreamFormatLookup extends QueuedReply implements ReplyTo<StreamReply> {
    /** What a stream stores, as far as it matters for the sender of a command. */
    enum Format {
        VALUES,
        RECORDS,
        /** Records that the sender mirrors. It must preserve offsets, so it also copies invalid events. Ends with the release. */
        MIRRORED_RECORDS,

        /** The stream does not exist, but could be created with records before the command reaches its segment. */
        UNKNOWN;

        boolean requiresEvents() {
            return this == RECORDS || this == UNKNOWN;
        }
    }

    private final WireConnection connection;
    private final int heldBytes;
    private final Consumer<Format> handler;
    private @Nullable Runnable mirrorQuery;
    private boolean mayManage;
    private @Nullable StreamReply reply;
    private String lostReason = "";

    /**
     * @param heldBytes the size of the command that waits
     * @param handler receives the format, on the connection's event loop
     */
    StreamFormatLookup(WireConnection connection, int heldBytes, Consumer<Format> handler) {
        this.connection = connection;
        this.heldBytes = heldBytes;
        this.handler = handler;
    }

    /** @param mayManageSegments whether the sender can create segments that belong to no stream */
    void start(WireNode node, String segment, boolean mayMirror, boolean mayManageSegments) {
        mayManage = mayManageSegments;
        SegmentName name = SegmentName.parse(segment).orElse(null);
        if (name == null) {
            handler.accept(Format.VALUES);
            return;
        }
        connection.flow().onRequestSubmitted(heldBytes);
        connection.flow().setAwaitingFormat(true);
        StreamName stream = new StreamName(name.scope(), name.stream());
        if (mayMirror) {
            mirrorQuery = () -> node.streams().submit(name.scope(), new StreamCommand.GetMirror(stream), this);
        }
        node.streams().submit(name.scope(), new StreamCommand.GetStreamConfiguration(stream), this);
    }

    @Override
    public void reply(StreamReply result) {
        if (mirrorQuery != null
                && result instanceof StreamReply.Configuration found
                && found.configuration().storesRecords()) {
            mirrorQuery.run();
            return;
        }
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
        connection.flow().onRequestCompleted(heldBytes);
        if (reply instanceof StreamReply.Configuration found) {
            handler.accept(found.configuration().storesRecords() ? Format.RECORDS : Format.VALUES);
        } else if (reply instanceof StreamReply.Mirror found) {
            handler.accept(found.mirror() == null ? Format.RECORDS : Format.MIRRORED_RECORDS);
        } else if (reply instanceof StreamReply.Failed failed && failed.code() == StreamReply.Code.NOT_FOUND) {
            handler.accept(mayManage ? Format.VALUES : Format.UNKNOWN);
        } else {
            connection.fail("cannot look up the format of a stream: " + (reply == null ? lostReason : reply));
        }
        connection.flow().setAwaitingFormat(false);
    }

    @Override
    void discard() {
        connection.flow().onRequestDiscarded(heldBytes);
    }
}
