/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.tier.Tiering;
import io.netty.buffer.ByteBuf;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Binds writers to connections and appends their data. */
final class Appends {
    private final Connections connections;
    private final LoadMeters loads;
    private final Reads reads;
    private final @Nullable Tiering tiering;

    Appends(Connections connections, LoadMeters loads, Reads reads, @Nullable Tiering tiering) {
        this.connections = connections;
        this.loads = loads;
        this.reads = reads;
        this.tiering = tiering;
    }

    void setUp(
            Segment segment,
            SegmentCommand.SetupAppend command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        UUID writer = command.writer();
        if (writer.getMostSignificantBits() == Segment.SERVER_KEPT) {
            turn.reply(replyTo, new SegmentReply.BadArgument("writer ID " + writer + " is reserved for the server"));
            return;
        }
        if (!segment.sealed && !segment.takes(writer)) {
            turn.replyAfter(segment.changedIn, replyTo, new SegmentReply.Mirrored(segment.name));
            return;
        }
        // Read the event number first, since its row may not be loaded. Binding the writer pins it in memory.
        long last = segment.attribute(writer);
        String refusal = connections.bind(segment, writer, command.connection());
        if (refusal != null) {
            turn.reply(replyTo, new SegmentReply.BadArgument(refusal));
        } else {
            turn.replyAfter(segment.changedIn, replyTo, new SegmentReply.AppendReady(last));
        }
    }

    void append(
            Segment segment,
            SegmentCommand.Append command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        UUID writer = command.writer();
        // Event numbers of bound writers are always in memory and unbound writers are rejected below, so an append
        // never waits for a row.
        long previous = segment.attributes.inMemory(writer.getMostSignificantBits(), writer.getLeastSignificantBits());
        SegmentReply refusal = null;
        if (segment.sealed) {
            refusal = new SegmentReply.Sealed(segment.name);
        } else if (!connections.isBound(segment, writer, command.connection()) || command.eventNumber() <= previous) {
            refusal = new SegmentReply.InvalidEventNumber(writer, command.eventNumber());
        } else if (command.expectedLength() >= 0 && command.expectedLength() != segment.length) {
            refusal = new SegmentReply.ConditionFailed(writer, command.eventNumber());
        } else if (command.eventCount() < 1) {
            refusal = new SegmentReply.BadArgument("eventCount must be at least 1, got " + command.eventCount());
        }
        if (refusal != null) {
            turn.replyAfter(segment.changedIn, replyTo, refusal);
            return;
        }
        // The writer pipelines appends. If only this one failed, the next would succeed and implicitly acknowledge it.
        turn.mustSucceed();
        log(segment, writer, command.eventNumber(), command.eventCount(), command.data(), turn);
        loads.appended(segment, command.data().readableBytes(), command.eventCount(), turn);
        if (tiering != null) {
            tiering.appended(segment, turn);
        }
        reads.wake(segment, turn);
        turn.reply(replyTo, new SegmentReply.Appended(writer, command.eventNumber(), previous, segment.length));
    }

    void appendAt(
            Segment segment,
            SegmentCommand.AppendAt command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        UUID writer = command.writer();
        long offset = command.offset();
        SegmentReply answer;
        if (offset < 0 || !command.data().isReadable()) {
            answer =
                    new SegmentReply.BadArgument("append requires a non-negative offset and non-empty data, got offset "
                            + offset + " and " + command.data().readableBytes() + " bytes");
        } else if (segment.attribute(writer) >= offset) {
            answer = SegmentReply.Ok.INSTANCE;
        } else if (segment.sealed) {
            answer = new SegmentReply.Sealed(segment.name);
        } else if (!segment.takes(writer)) {
            answer = new SegmentReply.Mirrored(segment.name);
        } else if (offset != segment.length) {
            answer = new SegmentReply.ConditionFailed(writer, offset);
        } else {
            log(segment, writer, offset, 1, command.data(), turn);
            if (tiering != null) {
                tiering.appended(segment, turn);
            }
            reads.wake(segment, turn);
            answer = SegmentReply.Ok.INSTANCE;
        }
        turn.replyAfter(segment.changedIn, replyTo, answer);
    }

    /** Logs an append as one record or, if it is too large, as a batch of parts followed by a final record. */
    private static void log(
            Segment segment,
            UUID writer,
            long number,
            int eventCount,
            ByteBuf data,
            Turn<SegmentCommand, SegmentReply> turn) {
        int at = data.readerIndex();
        int left = data.readableBytes();
        while (left > DataRecord.Append.MAX_DATA) {
            int length = Math.min(left, DataRecord.AppendPart.MAX_DATA);
            turn.log(new DataRecord.AppendPart(segment.id, data.slice(at, length)));
            at += length;
            left -= length;
        }
        turn.log(new DataRecord.Append(
                segment.id,
                turn.now(),
                writer.getMostSignificantBits(),
                writer.getLeastSignificantBits(),
                number,
                eventCount,
                left == data.readableBytes() ? data : data.slice(at, left)));
    }
}
