/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.ExtentList;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsState;
import io.headrace.engine.segments.TierRecord;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.StorageException;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Copies stored data of a segment to a new chunk. {@link ChunkJoiner}, {@link ChunkRewriter} and {@link InlineSpiller}
 * select the data, each for one copy at a time.
 *
 * <p>A copy is logged only when it has ended, so nothing protects its sources meanwhile. The target is abandoned if the
 * copy has failed, or if a truncation, merge or deletion has made it obsolete. After a crash, it is an orphan. {@link
 * ChunkGarbageCollector} deletes both.
 */
final class ChunkCopier {
    /** The part of a copy that depends on its purpose. Its segment is in memory, and no method may read other rows. */
    interface Copy {
        /** Returns whether the target can still replace its sources, given the segment's current pieces. */
        boolean isApplicable(ExtentList extents);

        /** Logs the records that replace the sources with the target. */
        void logResult(Chunk target, Turn<SegmentCommand, SegmentReply> turn);

        /** Called after the result has been logged, or if the copy is obsolete. */
        void onFinished(Turn<SegmentCommand, SegmentReply> turn);

        /** Called instead of {@link #onFinished} if the storage has failed to write a copy that is still applicable. */
        void onFailed(StorageException failure, Turn<SegmentCommand, SegmentReply> turn);
    }

    private final SegmentsState state;
    private final ChunkStorageAdapter access;
    private int inFlight;
    private boolean isReserved;

    ChunkCopier(SegmentsState state, ChunkStorageAdapter access) {
        this.state = state;
        this.access = access;
    }

    /** Copies ranges of complete chunks, which the storage reads and verifies. */
    void copyChunks(Segment segment, List<ChunkSlice> sources, List<ChunkLabel> labels, Copy copy) {
        Chunk target = start(
                segment,
                Math.toIntExact(sources.stream().mapToLong(ChunkSlice::length).sum()));
        access.merge(
                target.number(),
                sources,
                labels,
                (length, turn) -> finish(segment, target, copy, null, turn),
                (failure, turn) -> finish(segment, target, copy, failure, turn));
    }

    /** Copies data that was read from rows, and releases the buffer. */
    void copyBytes(Segment segment, ByteBuf content, List<ChunkLabel> labels, Copy copy) {
        Chunk target = start(segment, content.readableBytes());
        access.put(
                target.number(),
                content,
                labels,
                (done, turn) -> finish(segment, target, copy, null, turn),
                (failure, turn) -> finish(segment, target, copy, failure, turn));
    }

    private Chunk start(Segment segment, int length) {
        Chunk target = new Chunk(access.nextNumber(), access.epoch(), length);
        // The turn that handles the response cannot wait for rows.
        segment.pin();
        inFlight++;
        return target;
    }

    private void finish(
            Segment segment,
            Chunk target,
            Copy copy,
            @Nullable StorageException failure,
            Turn<SegmentCommand, SegmentReply> turn) {
        segment.unpin();
        inFlight--;
        ExtentList extents = segment.extents();
        boolean isApplicable = state.findCached(segment.id()) != null && extents != null && copy.isApplicable(extents);
        if (isApplicable && failure == null) {
            copy.logResult(target, turn);
        } else {
            new TierRecord.ChunkAbandoned(target.number(), target.epoch()).logTo(turn);
        }
        // An obsolete copy may fail only because its sources have been deleted.
        if (isApplicable && failure != null) {
            copy.onFailed(failure, turn);
        } else {
            copy.onFinished(turn);
        }
    }

    /** Returns the number of targets that are being written. */
    int inFlight() {
        return inFlight;
    }

    /** Reserves the copier for an erasure, or releases it. Copies in flight continue. */
    void setReserved(boolean value) {
        isReserved = value;
    }

    /** Returns whether joins and spills must not start, because they would carry truncated bytes into new chunks. */
    boolean isReserved() {
        return isReserved;
    }
}
