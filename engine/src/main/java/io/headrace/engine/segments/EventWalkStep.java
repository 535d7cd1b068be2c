/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.codecs.record.NestedEventScanner;
import io.headrace.codecs.record.NestedEventScanner.Search;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.SegmentCommand.WalkEvents;
import io.headrace.engine.segments.SegmentReply.EventsWalked;
import io.headrace.engine.segments.SegmentReply.EventsWalked.Outcome;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Executes {@link WalkEvents} with reads whose replies stay on this node. It reads until it has passed at least one event.
 *
 * <p>The lengths of appends are not stored, but every offset in the {@link TimeIndex} is the end of one. An event that
 * crosses such an offset has announced more bytes than its append had.
 */
final class EventWalkStep implements ReplyTo<SegmentReply> {
    /** Listeners number their connections from 1. */
    private static final long NO_CONNECTION = 0;

    /**
     * A few zeros and the start of the next append form an empty event. The rest of that append's header and its first bytes
     * then read as a header of at least this length, whose event contains the append's value but not its header.
     */
    private static final long MIN_SHIFTED_LENGTH = 1 << Byte.SIZE;

    private final WalkEvents range;
    private final long boundary;
    private final ReplyTo<? super SegmentReply> replyTo;
    private final Turn<SegmentCommand, SegmentReply> turn;

    /** The unprocessed bytes before {@link #readEnd}. */
    private final ByteBuf bytes = Unpooled.buffer();

    private long readEnd;

    /** The start of the current event, and its end once its header has been read. */
    private long offset;

    private long end;

    /** Set while the current event is being searched. */
    private @Nullable NestedEventScanner scanner;

    /** @param boundary the next known event boundary after the start of the range */
    private EventWalkStep(
            WalkEvents range,
            long boundary,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        this.range = range;
        this.boundary = boundary;
        this.replyTo = replyTo;
        this.turn = turn;
        this.readEnd = range.from();
        this.offset = range.from();
    }

    static void execute(
            Segment segment,
            DamageTable damage,
            WalkEvents command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        long until = Math.min(command.until(), segment.length);
        long from = command.from();
        if (from == WalkEvents.NEAR_END) {
            from = until == segment.length ? until : segment.times.previousEventBoundary(until);
        }
        from = Math.max(from, segment.startOffset);
        DamagedRange marked = damage.findInvalidEvent(segment.id, from, from + 1);
        long boundary = segment.times.nextEventBoundary(from + 1, segment.length);
        if (from >= until) {
            turn.replyAfter(segment.lastChangeFrame, replyTo, EventsWalked.at(from, Outcome.FINISHED));
        } else if (marked != null) {
            turn.reply(replyTo, EventsWalked.at(marked.resumeOffset(), Outcome.MORE));
        } else if (boundary - from < EventFrames.HEADER_BYTES) {
            turn.replyAfter(segment.lastChangeFrame, replyTo, EventsWalked.invalid(from, boundary));
        } else {
            WalkEvents range = new WalkEvents(segment.name, from, until, command.search());
            new EventWalkStep(range, boundary, replyTo, turn).read();
        }
    }

    private void read() {
        bytes.discardReadBytes();
        int length = (int) Math.min(boundary - readEnd, SegmentReadHandler.MAX_LENGTH);
        turn.executeLater(new SegmentCommand.Read(range.segment(), readEnd, length, NO_CONNECTION), this);
    }

    @Override
    public void reply(SegmentReply reply) {
        if (reply instanceof SegmentReply.Data read) {
            ByteBuf data = read.data();
            bytes.writeBytes(data, data.readerIndex(), data.readableBytes());
            readEnd += data.readableBytes();
            data.release();
            EventsWalked walked = walk();
            if (walked.outcome() == Outcome.MORE && walked.offset() == range.from()) {
                read();
            } else {
                replyTo.reply(walked);
            }
        } else if (reply instanceof SegmentReply.Damaged damaged) {
            replyTo.reply(EventsWalked.at(damaged.range().resumeOffset(), Outcome.MORE));
        } else if (reply instanceof SegmentReply.Truncated truncated) {
            replyTo.reply(EventsWalked.at(truncated.startOffset(), Outcome.MORE));
        } else {
            replyTo.reply(reply);
        }
    }

    @Override
    public void lost(String reason) {
        replyTo.lost(reason);
    }

    private EventsWalked walk() {
        while (offset < range.until() && (scanner != null || bytes.readableBytes() >= EventFrames.HEADER_BYTES)) {
            if (scanner == null) {
                if (range.search() == Search.EVENTS && isEmptyEventBeforeAnother()) {
                    if (bytes.readableBytes() < 2 * EventFrames.HEADER_BYTES) {
                        break;
                    }
                    long next = bytes.getLong(bytes.readerIndex() + EventFrames.HEADER_BYTES);
                    long nextEnd = offset + 2 * EventFrames.HEADER_BYTES + next;
                    if (next >= MIN_SHIFTED_LENGTH && EventFrames.isHeader(next) && nextEnd <= boundary) {
                        return EventsWalked.invalid(offset, nextEnd);
                    }
                }
                long length = bytes.readLong();
                end = offset + EventFrames.HEADER_BYTES + length;
                if (!EventFrames.isHeader(length) || end > boundary) {
                    return EventsWalked.invalid(offset, boundary);
                }
                if (end > range.until()) {
                    return EventsWalked.at(offset, Outcome.INSIDE_EVENT);
                }
                if (range.search() == Search.NONE) {
                    bytes.skipBytes((int) Math.min(length, bytes.readableBytes()));
                    offset = end;
                    continue;
                }
                scanner = new NestedEventScanner(range.search(), (int) length);
            }
            if (scanner.scan(bytes)) {
                // Readers must not resume at the nested event, which the producer could have forged.
                return EventsWalked.invalid(offset, end);
            }
            if (!scanner.isFinished()) {
                break;
            }
            scanner = null;
            offset = end;
        }
        return EventsWalked.at(offset, offset == range.until() ? Outcome.FINISHED : Outcome.MORE);
    }

    private boolean isEmptyEventBeforeAnother() {
        return bytes.getLong(bytes.readerIndex()) == 0 && offset + 2 * EventFrames.HEADER_BYTES <= boundary;
    }
}
