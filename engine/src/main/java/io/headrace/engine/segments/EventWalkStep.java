/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.wire.EventFrames;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.SegmentReply.EventsWalked;
import io.headrace.engine.segments.SegmentReply.EventsWalked.Outcome;
import io.netty.buffer.ByteBuf;

/**
 * Executes {@link SegmentCommand.WalkEvents} as a read whose reply stays on this node.
 *
 * <p>The lengths of appends are not stored, but every offset in the {@link TimeIndex} is the end of one. An event that
 * crosses such an offset has announced more bytes than its append had.
 *
 * @param boundary the next known event boundary after {@code from}
 */
record EventWalkStep(EventCursor from, long until, long boundary, ReplyTo<? super SegmentReply> replyTo)
        implements ReplyTo<SegmentReply> {
    /** Listeners number their connections from 1. */
    private static final long NO_CONNECTION = 0;

    static void execute(
            Segment segment,
            DamageTable damage,
            SegmentCommand.WalkEvents command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        long until = Math.min(command.until(), segment.length);
        EventCursor from = command.from();
        if (from.equals(EventCursor.NEAR_END)) {
            from = EventCursor.at(until == segment.length ? until : segment.times.previousEventBoundary(until));
        }
        if (from.offset() < segment.startOffset) {
            from = EventCursor.at(segment.startOffset);
        }
        DamagedRange marked = damage.findInvalidEvent(segment.id, from.offset(), from.offset() + 1);
        long boundary = segment.times.nextEventBoundary(from.offset() + 1, segment.length);
        if (from.offset() >= until) {
            turn.replyAfter(segment.lastChangeFrame, replyTo, new EventsWalked(from, Outcome.FINISHED));
        } else if (marked != null) {
            turn.reply(replyTo, new EventsWalked(EventCursor.at(marked.resumeOffset()), Outcome.MORE));
        } else if (boundary - from.offset() < EventFrames.HEADER_BYTES) {
            turn.replyAfter(segment.lastChangeFrame, replyTo, new EventsWalked(from, Outcome.INVALID_EVENT));
        } else {
            long offset = from.offset() + from.headerBytes();
            int length = (int) Math.min(boundary - offset, SegmentReadHandler.MAX_LENGTH);
            turn.executeLater(
                    new SegmentCommand.Read(segment.name, offset, length, NO_CONNECTION),
                    new EventWalkStep(from, until, boundary, replyTo));
        }
    }

    @Override
    public void reply(SegmentReply reply) {
        if (reply instanceof SegmentReply.Data read) {
            EventsWalked walked = walk(read.data());
            read.data().release();
            replyTo.reply(walked);
        } else if (reply instanceof SegmentReply.Damaged damaged) {
            continueAt(damaged.range().resumeOffset());
        } else if (reply instanceof SegmentReply.Truncated truncated) {
            continueAt(truncated.startOffset());
        } else {
            replyTo.reply(reply);
        }
    }

    @Override
    public void lost(String reason) {
        replyTo.lost(reason);
    }

    private void continueAt(long offset) {
        replyTo.reply(new EventsWalked(EventCursor.at(offset), Outcome.MORE));
    }

    private EventsWalked walk(ByteBuf data) {
        long offset = from.offset();
        long header = from.header();
        int headerBytes = from.headerBytes();
        for (long index = data.readerIndex(); index < data.writerIndex() && offset < until; index++) {
            header = header << Byte.SIZE | data.getUnsignedByte((int) index);
            if (++headerBytes == EventFrames.HEADER_BYTES) {
                long end = offset + EventFrames.HEADER_BYTES + header;
                if (!EventFrames.isHeader(header) || end > boundary) {
                    return new EventsWalked(EventCursor.at(offset), Outcome.INVALID_EVENT);
                }
                if (end > until) {
                    return new EventsWalked(EventCursor.at(offset), Outcome.INSIDE_EVENT);
                }
                index += header;
                offset = end;
                header = 0;
                headerBytes = 0;
            }
        }
        return new EventsWalked(
                new EventCursor(offset, header, headerBytes), offset == until ? Outcome.FINISHED : Outcome.MORE);
    }
}
