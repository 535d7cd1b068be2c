/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.BindingRegistry.WaitingRead;
import io.headrace.engine.segments.SegmentCommand.Read;
import io.headrace.engine.segments.tier.ChunkFetcher;
import io.headrace.engine.state.NotInMemory;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;

/** Serves reads immediately if the data is in memory, or otherwise once it has been loaded or appended. */
final class SegmentReadHandler {
    /** Maximum reply size in bytes. */
    static final int MAX_LENGTH = 2 << 20;

    private static final SegmentReply.Data END_OF_SEGMENT = new SegmentReply.Data(Unpooled.EMPTY_BUFFER, true, true);

    /** Completes a waiting read without data. The client retries if it is still reading. */
    private static final SegmentReply.Data EMPTY_REPLY = new SegmentReply.Data(Unpooled.EMPTY_BUFFER, true, false);

    private final PieceReader reader;
    private final BindingRegistry connections;
    private final DamageTable damage;
    private final ChunkFetcher chunks;

    SegmentReadHandler(
            ByteBufAllocator allocator, BindingRegistry connections, SegmentsState state, ChunkFetcher chunks) {
        this.reader = new PieceReader(allocator, state.inline(), chunks);
        this.connections = connections;
        this.damage = state.damage();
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
            turn.replyAfter(segment.lastChangeFrame, replyTo, new SegmentReply.Truncated(segment.startOffset));
        } else if (offset < segment.length) {
            replyWithData(segment, command, replyTo, turn, false);
        } else if (segment.sealed) {
            turn.replyAfter(segment.lastChangeFrame, replyTo, END_OF_SEGMENT);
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
        WaitingRead evicted = connections.evictOldestReadIfFull(command.connection());
        if (evicted != null) {
            turn.reply(evicted.replyTo, EMPTY_REPLY);
        }
        String rejection = connections.park(segment, command, replyTo);
        if (rejection != null) {
            turn.reply(replyTo, new SegmentReply.BadArgument(rejection));
        }
    }

    /** Completes the waiting reads for which data is now available, or all of them if the segment is sealed. */
    void wake(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        WaitingRead read = connections.pollReadBelow(segment, segment.length);
        while (read != null) {
            try {
                replyWithData(segment, read.command, read.replyTo, turn, true);
            } catch (RuntimeException | Error e) {
                // The read has already been dequeued, so its receiver would otherwise never be notified.
                read.replyTo.lost("read failed");
                throw e;
            }
            read = connections.pollReadBelow(segment, segment.length);
        }
        if (segment.sealed) {
            for (WaitingRead rest : connections.removeAllReads(segment)) {
                turn.replyAfter(segment.lastChangeFrame, rest.replyTo, END_OF_SEGMENT);
            }
        }
    }

    /** Rejects waiting reads below the start offset after it has moved beyond the segment's previous end. */
    void rejectSkipped(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        WaitingRead read = connections.pollReadBelow(segment, segment.startOffset);
        while (read != null) {
            turn.replyAfter(segment.lastChangeFrame, read.replyTo, new SegmentReply.Truncated(segment.startOffset));
            read = connections.pollReadBelow(segment, segment.startOffset);
        }
    }

    /** Rejects the waiting reads of a removed segment. */
    void rejectAll(Segment removed, Turn<SegmentCommand, SegmentReply> turn) {
        for (WaitingRead read : connections.removeAllReads(removed)) {
            turn.reply(read.replyTo, new SegmentReply.NoSuchSegment(removed.name));
        }
    }

    /**
     * Serves a read whose offset is within the segment's data. The reply is held until the data is committed.
     *
     * @param woken whether the read runs in another command's turn, which must not be deferred for missing rows or data
     */
    private void replyWithData(
            Segment segment,
            Read command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn,
            boolean woken) {
        ReplyCapacity capacity = ReplyCapacity.of(replyTo);
        int limit = Math.min(Math.min(command.maxLength(), MAX_LENGTH), capacity.availableBytes());
        DamagedRange invalid = damage.findInvalidEvent(segment.id, command.offset(), command.offset() + limit);
        if (invalid != null) {
            if (invalid.from() <= command.offset()) {
                turn.reply(replyTo, new SegmentReply.Damaged(invalid));
                return;
            }
            limit = (int) (invalid.from() - command.offset());
        }
        PieceReader.Result result = reader.read(segment, command.offset(), limit, turn);
        if (result instanceof PieceReader.Data found) {
            int length = found.bytes().readableBytes();
            boolean atTail = command.offset() + length == segment.length && length < limit;
            boolean endOfSegment = atTail && segment.sealed;
            long requiredFrame =
                    endOfSegment ? Math.max(found.requiredFrame(), segment.lastChangeFrame) : found.requiredFrame();
            capacity.reserve(length);
            turn.replyAfter(requiredFrame, replyTo, new SegmentReply.Data(found.bytes(), atTail, endOfSegment));
        } else if (woken) {
            turn.executeLater(command, replyTo);
        } else if (result instanceof PieceReader.InRows missing) {
            throw new NotInMemory(missing.rows());
        } else if (result instanceof PieceReader.InFrame missing) {
            turn.executeWhenLoaded(missing.frame(), command, replyTo);
        } else {
            PieceReader.InChunk missing = (PieceReader.InChunk) result;
            ChunkDamage found = chunks.damageAt(missing.chunk(), missing.offset());
            if (found == null) {
                chunks.executeWhenLoaded(missing.chunk(), missing.offset(), command, replyTo, turn);
            } else {
                // Confirm ownership first, because a newer owner may have joined and deleted the chunk.
                turn.replyConfirmed(
                        replyTo, new SegmentReply.Damaged(damage.report(segment, command.offset(), found, turn)));
            }
        }
    }
}
