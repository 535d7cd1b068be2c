/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Connections.WaitingRead;
import io.headrace.engine.segments.SegmentCommand.Read;
import io.headrace.engine.segments.tier.ChunkReads;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/** Serves reads immediately if the data is in memory, or otherwise once it has been loaded or appended. */
final class Reads {
    /** Maximum reply size in bytes. */
    static final int MAX_LENGTH = 2 << 20;

    private static final SegmentReply.Data END_OF_SEGMENT = new SegmentReply.Data(Unpooled.EMPTY_BUFFER, true, true);

    /** Completes a waiting read without data. The client retries if it is still reading. */
    private static final SegmentReply.Data NOTHING = new SegmentReply.Data(Unpooled.EMPTY_BUFFER, true, false);

    private final PieceReader reader;
    private final Connections connections;
    private final DamageTable damage;
    private final @Nullable ChunkReads chunks;

    /** @param chunks the reader for long-term storage, or null if none is configured */
    Reads(ByteBufAllocator allocator, Connections connections, DamageTable damage, @Nullable ChunkReads chunks) {
        this.reader = new PieceReader(allocator, chunks);
        this.connections = connections;
        this.damage = damage;
        this.chunks = chunks;
    }

    void read(
            Segment segment,
            Read command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        long offset = command.offset();
        if (offset < 0 || command.maxLength() < 1) {
            turn.reply(
                    replyTo,
                    new SegmentReply.BadArgument(
                            "read offset must be non-negative and length must be positive, got offset " + offset
                                    + " and length " + command.maxLength()));
        } else if (offset < segment.startOffset) {
            turn.replyAfter(segment.changedIn, replyTo, new SegmentReply.Truncated(segment.startOffset));
        } else if (offset < segment.length) {
            answer(segment, command, replyTo, turn, false);
        } else if (segment.sealed) {
            turn.replyAfter(segment.changedIn, replyTo, END_OF_SEGMENT);
        } else {
            park(segment, command, replyTo, turn);
        }
    }

    /**
     * Parks a read until data is available. If the connection has too many waiting reads, the oldest receives an empty
     * reply, because closed readers do not cancel their reads while other readers keep the connection open.
     */
    private void park(
            Segment segment,
            Read command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        WaitingRead surplus = connections.takeSurplus(command.connection());
        if (surplus != null) {
            turn.reply(surplus.replyTo, NOTHING);
        }
        String refusal = connections.park(segment, command, replyTo);
        if (refusal != null) {
            turn.reply(replyTo, new SegmentReply.BadArgument(refusal));
        }
    }

    /** Completes the waiting reads for which data is now available, or all of them if the segment is sealed. */
    void wake(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        WaitingRead read = connections.takeBelow(segment, segment.length);
        while (read != null) {
            try {
                answer(segment, read.command, read.replyTo, turn, true);
            } catch (RuntimeException | Error e) {
                // The read has already been dequeued, so its receiver would otherwise never be notified.
                read.replyTo.lost("read failed");
                throw e;
            }
            read = connections.takeBelow(segment, segment.length);
        }
        if (segment.sealed) {
            for (WaitingRead rest : connections.takeAll(segment)) {
                turn.replyAfter(segment.changedIn, rest.replyTo, END_OF_SEGMENT);
            }
        }
    }

    /** Rejects waiting reads below the start offset after it has moved beyond the segment's previous end. */
    void refuseSkipped(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        WaitingRead read = connections.takeBelow(segment, segment.startOffset);
        while (read != null) {
            turn.replyAfter(segment.changedIn, read.replyTo, new SegmentReply.Truncated(segment.startOffset));
            read = connections.takeBelow(segment, segment.startOffset);
        }
    }

    /** Rejects the waiting reads of a removed segment. */
    void refuse(Segment ended, Turn<SegmentCommand, SegmentReply> turn) {
        for (WaitingRead read : connections.takeAll(ended)) {
            turn.reply(read.replyTo, new SegmentReply.NoSuchSegment(ended.name));
        }
    }

    /**
     * Serves a read whose offset is within the segment's data. The reply is held until the data is committed.
     *
     * @param woken whether the read runs in another command's turn, which must not be deferred for missing rows or data
     */
    private void answer(
            Segment segment,
            Read command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn,
            boolean woken) {
        ReplyRoom room = ReplyRoom.of(replyTo);
        int limit = Math.min(Math.min(command.maxLength(), MAX_LENGTH), room.bytes());
        PieceReader.Result result = reader.read(segment, command.offset(), limit, turn);
        if (result instanceof PieceReader.Data found) {
            int length = found.bytes().readableBytes();
            boolean atTail = command.offset() + length == segment.length && length < limit;
            boolean endOfSegment = atTail && segment.sealed;
            long gate = endOfSegment ? Math.max(found.gate(), segment.changedIn) : found.gate();
            room.taken(length);
            turn.replyAfter(gate, replyTo, new SegmentReply.Data(found.bytes(), atTail, endOfSegment));
        } else if (woken) {
            turn.executeLater(command, replyTo);
        } else if (result instanceof PieceReader.InFrame missing) {
            turn.executeWhenLoaded(missing.frame(), command, replyTo);
        } else if (result instanceof PieceReader.InChunk missing && chunks != null) {
            ChunkDamage found = chunks.damageAt(missing.chunk(), missing.offset());
            if (found == null) {
                chunks.executeWhenLoaded(missing.chunk(), missing.offset(), command, replyTo, turn);
            } else {
                // Confirm ownership first, because a newer owner may have joined and deleted the chunk.
                turn.replyConfirmed(
                        replyTo, new SegmentReply.Damaged(damage.report(segment, command.offset(), found, turn)));
            }
        } else {
            replyTo.lost("data is in long-term storage, but no long-term storage is configured");
        }
    }
}
