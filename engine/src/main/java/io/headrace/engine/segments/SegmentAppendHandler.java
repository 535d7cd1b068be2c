/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.record.CombinedRecords;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.tier.TieringManager;
import io.netty.buffer.ByteBuf;
import java.util.UUID;

/**
 * Binds writers to connections and appends their data. The copy for a combined stream is logged in the same batch, so both are durable
 * or neither is.
 */
final class SegmentAppendHandler {
    /** Stands in the log for the writer of copies. Like a random ID, it is not recorded in chunk labels. */
    private static final UUID COPY_WRITER = new UUID(0x4000, 0);

    private static final SegmentReply DIRECT_WRITE = new SegmentReply.WriteRejected(
            "it belongs to a combined stream, which receives only copies; write to another stream of the scope");

    private final SegmentsState state;
    private final BindingRegistry connections;
    private final SegmentLoadTracker loads;
    private final SegmentReadHandler reads;
    private final TieringManager tiering;

    SegmentAppendHandler(
            SegmentsState state,
            BindingRegistry connections,
            SegmentLoadTracker loads,
            SegmentReadHandler reads,
            TieringManager tiering) {
        this.state = state;
        this.connections = connections;
        this.loads = loads;
        this.reads = reads;
        this.tiering = tiering;
    }

    /** Rejects a client command that would end a combined stream's segment, and returns whether it did. Workflow calls are wrapped. */
    boolean rejectIfCombined(
            SegmentCommand command, ReplyTo<? super SegmentReply> replyTo, Turn<SegmentCommand, SegmentReply> turn) {
        boolean isEnding = command instanceof SegmentCommand.Seal || command instanceof SegmentCommand.Delete;
        Segment segment = isEnding ? state.find(command.segment()) : null;
        if (segment == null || !segment.isCombined) {
            return false;
        }
        turn.replyAfter(segment.lastChangeFrame, replyTo, DIRECT_WRITE);
        return true;
    }

    void setUp(
            Segment segment,
            SegmentCommand.SetupAppend command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        UUID writer = command.writer();
        if (writer.getMostSignificantBits() == Segment.RESERVED_ID_PREFIX) {
            turn.reply(replyTo, new SegmentReply.BadArgument("writer ID " + writer + " is reserved for the server"));
            return;
        }
        if (!segment.sealed && !segment.acceptsWriter(writer)) {
            turn.replyAfter(segment.lastChangeFrame, replyTo, new SegmentReply.Mirrored(segment.name));
            return;
        }
        // An append must never wait for a row.
        Segment target = segment.copyTarget == null ? null : state.find(segment.copyTarget);
        if (segment.isCombined) {
            turn.replyAfter(segment.lastChangeFrame, replyTo, DIRECT_WRITE);
            return;
        }
        // Read the event number first, since its row may not be loaded. Binding the writer pins it in memory.
        long last = segment.attribute(writer);
        String rejection = connections.bind(segment, writer, command.connection());
        if (rejection != null) {
            turn.reply(replyTo, new SegmentReply.BadArgument(rejection));
        } else {
            if (last == SegmentCommand.NO_VALUE) {
                AttributeCleaner.onNewAttribute(segment, writer, turn);
            }
            SegmentBindings bindings = SegmentBindings.of(segment);
            if (target != null && bindings.copyTarget == null) {
                target.pin();
                bindings.copyTarget = target;
            }
            turn.replyAfter(segment.lastChangeFrame, replyTo, new SegmentReply.AppendReady(last, target != null));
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
        SegmentReply rejection = null;
        if (segment.sealed) {
            rejection = new SegmentReply.Sealed(segment.name);
        } else if (!connections.isBound(segment, writer, command.connection()) || command.eventNumber() <= previous) {
            rejection = new SegmentReply.InvalidEventNumber(writer, command.eventNumber());
        } else if (command.expectedLength() >= 0 && command.expectedLength() != segment.length) {
            rejection = new SegmentReply.ConditionFailed(writer, command.eventNumber());
        } else if (command.eventCount() < 1) {
            rejection = new SegmentReply.BadArgument("eventCount must be at least 1, got " + command.eventCount());
        }
        if (rejection != null) {
            turn.replyAfter(segment.lastChangeFrame, replyTo, rejection);
            return;
        }
        // The writer pipelines appends. If only this one failed, the next would succeed and implicitly acknowledge it.
        turn.mustSucceed();
        if (segment.copyTarget != null && !copy(segment, command, replyTo, turn)) {
            connections.unbind(segment, writer);
            return;
        }
        log(segment, writer, command.eventNumber(), command.eventCount(), command.data(), turn);
        if (segment.bindings != null && segment.bindings.stagedEvents != null) {
            segment.bindings.stagedEvents.scan(command.data());
        }
        loads.recordAppend(segment, command.data().readableBytes(), command.eventCount(), turn);
        tiering.onAppended(segment, turn);
        reads.wake(segment, turn);
        turn.reply(replyTo, new SegmentReply.Appended(writer, command.eventNumber(), previous, segment.length));
    }

    /** Appends the copies of a command's events to the combined stream, or rejects the command and returns false. */
    private boolean copy(
            Segment source,
            SegmentCommand.Append command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        Segment target = SegmentBindings.of(source).copyTarget;
        if (target == null || target.sealed) {
            turn.reply(replyTo, new SegmentReply.WriteRejected("its scope is being deleted"));
            return false;
        }
        CombinedRecords.Copies copies;
        try {
            copies = CombinedRecords.copy(command.data(), source.name, source.length, turn.now());
        } catch (IllegalArgumentException e) {
            turn.replyAfter(
                    source.lastChangeFrame, replyTo, new SegmentReply.WriteRejected(String.valueOf(e.getMessage())));
            return false;
        }
        int bytes = copies.events().readableBytes();
        if (bytes > 0) {
            log(target, COPY_WRITER, target.length, copies.count(), copies.events(), turn);
            loads.recordAppend(target, bytes, copies.count(), turn);
            tiering.onAppended(target, turn);
            reads.wake(target, turn);
        }
        return true;
    }

    void appendAt(
            Segment segment,
            SegmentCommand.AppendAt command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        UUID writer = command.writer();
        long offset = command.offset();
        SegmentReply reply;
        if (offset < 0 || !command.data().isReadable()) {
            reply = new SegmentReply.BadArgument("append requires a non-negative offset and non-empty data, got offset "
                    + offset + " and " + command.data().readableBytes() + " bytes");
        } else if (segment.attribute(writer) >= offset) {
            reply = SegmentReply.Ok.INSTANCE;
        } else if (segment.sealed) {
            reply = new SegmentReply.Sealed(segment.name);
        } else if (segment.isCombined || segment.copyTarget != null) {
            reply = DIRECT_WRITE;
        } else if (!segment.acceptsWriter(writer)) {
            reply = new SegmentReply.Mirrored(segment.name);
        } else if (offset != segment.length) {
            reply = new SegmentReply.ConditionFailed(writer, offset);
        } else {
            log(segment, writer, offset, 1, command.data(), turn);
            tiering.onAppended(segment, turn);
            reads.wake(segment, turn);
            reply = SegmentReply.Ok.INSTANCE;
        }
        turn.replyAfter(segment.lastChangeFrame, replyTo, reply);
    }

    /** Logs an append as one record or, if it is too large, as a batch of parts followed by a final record. */
    private static void log(
            Segment segment,
            UUID writer,
            long number,
            int eventCount,
            ByteBuf data,
            Turn<SegmentCommand, SegmentReply> turn) {
        int position = data.readerIndex();
        int remaining = data.readableBytes();
        while (remaining > DataRecord.Append.MAX_DATA) {
            int length = Math.min(remaining, DataRecord.AppendPart.MAX_DATA);
            turn.log(new DataRecord.AppendPart(segment.id, data.slice(position, length)));
            position += length;
            remaining -= length;
        }
        turn.log(new DataRecord.Append(
                segment.id,
                turn.now(),
                writer.getMostSignificantBits(),
                writer.getLeastSignificantBits(),
                number,
                eventCount,
                remaining == data.readableBytes() ? data : data.slice(position, remaining)));
    }
}
