/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.ChunkDamage;
import io.headrace.engine.segments.DamagedRange;
import io.headrace.engine.segments.ExtentList;
import io.headrace.engine.segments.InlineDataStore;
import io.headrace.engine.segments.InternalSegmentCommand;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsState;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Executes {@link SegmentCommand.Verify}: reads the next part of a segment from its chunk, bypassing the cache, and
 * updates the damage table. The caller tracks the position and controls the rate.
 */
final class ChunkVerifier {
    private static final int STEP_BYTES = 8 * BlockCache.BLOCK_BYTES;
    private static final int MAX_IN_FLIGHT = 4;

    /** A single verification read, starting at {@code offset} in a segment. */
    private record Step(
            long segment, long offset, Chunk chunk, ReadWindow window, ReplyTo<? super SegmentReply> replyTo) {}

    private final SegmentsState state;
    private final ChunkStorageAdapter access;
    private final ByteBufAllocator allocator;
    private final List<Step> inFlight = new ArrayList<>();

    ChunkVerifier(SegmentsState state, ChunkStorageAdapter access, ByteBufAllocator allocator) {
        this.state = state;
        this.access = access;
        this.allocator = allocator;
    }

    void verify(
            SegmentCommand.Verify command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        long id = command.segmentId();
        if (id == 0) {
            start(state.dirtySegments().lastSequence(), replyTo, turn);
            return;
        }
        Segment segment = state.find(id);
        ExtentList extents = segment == null ? null : segment.extents();
        if (segment != null && extents != null && command.offset() < segment.length()) {
            long from = Math.max(command.offset(), segment.startOffset());
            for (int piece = extents.indexOf(from); piece < extents.count(); piece++) {
                if (extents.isInline(piece)) {
                    // The row store verifies its checksums. After a failure, the partition is restored from a
                    // checkpoint.
                    int length = state.inline()
                            .read(segment, InlineDataStore.runFrom(extents, piece))
                            .readableBytes();
                    long end = Math.max(segment.startOffset(), extents.offset(piece)) + length;
                    turn.reply(replyTo, new SegmentReply.Verified(id, end, Math.min(length, end - from), 0, 0));
                    return;
                } else if (extents.isInChunk(piece)) {
                    read(step(segment, extents, piece, Math.max(from, extents.offset(piece)), replyTo));
                    return;
                }
            }
        }
        turn.reply(replyTo, new SegmentReply.Verified(state.rows().nextId(id), 0, 0, 0, 0));
        if (segment != null) {
            state.onScanned(segment);
        }
    }

    /** Writes dirty segments first, because verification enumerates segments by their rows. */
    private void start(long changes, ReplyTo<? super SegmentReply> replyTo, Turn<SegmentCommand, SegmentReply> turn) {
        if (state.dirtySegments().write(changes)) {
            turn.replyConfirmed(replyTo, new SegmentReply.Verified(state.rows().nextId(0), 0, 0, 0, 0));
        } else {
            turn.executeLater(new InternalSegmentCommand.StorageTask(later -> start(changes, replyTo, later)), replyTo);
        }
    }

    private Step step(
            Segment segment, ExtentList extents, int piece, long offset, ReplyTo<? super SegmentReply> replyTo) {
        Chunk chunk =
                Objects.requireNonNull(state.chunks().find(extents.chunk(piece)), "piece references an unknown chunk");
        int from = extents.chunkOffset(piece) + (int) (offset - extents.offset(piece));
        long to = from + Math.min(extents.end(piece, segment.length()) - offset, STEP_BYTES - from % STEP_BYTES);
        return new Step(segment.id(), offset, chunk, new ReadWindow(chunk, from, from, to), replyTo);
    }

    private void read(Step step) {
        if (inFlight.size() >= MAX_IN_FLIGHT) {
            step.replyTo.lost(
                    MAX_IN_FLIGHT + " verifications of this partition are already in progress; retry in a second");
            return;
        }
        int length = step.window.to() - step.window.from();
        ByteBuf buffer = allocator.directBuffer(length, length);
        inFlight.add(step);
        access.read(
                step.chunk,
                step.window.from(),
                buffer,
                (bytes, turn) -> {
                    bytes.release();
                    inFlight.remove(step);
                    state.damage().markVerified(step.segment, step.offset, step.offset + length, turn);
                    turn.reply(
                            step.replyTo, new SegmentReply.Verified(step.segment, step.offset + length, length, 0, 0));
                },
                (failure, turn) -> {
                    inFlight.remove(step);
                    if (!failure.isDamage()) {
                        step.replyTo.lost(String.valueOf(failure.getMessage()));
                        return;
                    }
                    ChunkDamage damage =
                            step.window.shrink(failure) ? null : step.window.confirm(failure, access.name(step.chunk));
                    turn.executeLater(
                            new InternalSegmentCommand.StorageTask(
                                    damage == null ? later -> read(step) : later -> report(step, damage, later)),
                            step.replyTo);
                });
    }

    private void report(Step step, ChunkDamage damage, Turn<SegmentCommand, SegmentReply> turn) {
        Segment segment = state.find(step.segment);
        ExtentList extents = segment == null ? null : segment.extents();
        long bytes = 0;
        // A truncation or join may have deleted the chunk during the read, in which case the caller retries this
        // position.
        if (segment != null
                && extents != null
                && step.offset >= segment.startOffset()
                && extents.chunk(extents.indexOf(step.offset)) == damage.chunk()) {
            DamagedRange range = state.damage().report(segment, step.offset, damage, turn);
            bytes = Math.min(range.to() - step.offset, damage.to() - step.window.from());
        }
        turn.replyConfirmed(step.replyTo, new SegmentReply.Verified(step.segment, step.offset + bytes, 0, 0, bytes));
    }

    void onPartitionLost(String reason) {
        inFlight.forEach(step -> step.replyTo.lost(reason));
        inFlight.clear();
    }
}
