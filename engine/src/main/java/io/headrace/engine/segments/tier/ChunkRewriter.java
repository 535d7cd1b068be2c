/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.ExtentList;
import io.headrace.engine.segments.InternalSegmentCommand;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentLabelBuilder;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsState;
import io.headrace.engine.segments.TierRecord;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes {@link InternalSegmentCommand.EraseTruncated}: visits every segment, and replaces each chunk that has both
 * truncated and live bytes with a copy of the live ones. After a crash, the caller repeats the command.
 */
final class ChunkRewriter {
    /** One step, which runs in its own turn and must read its rows before it changes anything. */
    private interface Step extends Consumer<Turn<SegmentCommand, SegmentReply>> {}

    private final SegmentsState state;
    private final ChunkStorageAdapter access;
    private final StorageWriter writer;
    private final ChunkCopier copier;
    private final InlineCheckpointScheduler checkpoints;

    private @Nullable ReplyTo<? super SegmentReply> caller;

    /** The step to repeat at the next tick. */
    private @Nullable Step waiting;

    private long segmentId;

    /** The live bytes of each unchecked chunk when the segment was reached. Later truncations add no work. */
    private final TreeMap<Long, Integer> liveBytes = new TreeMap<>();

    ChunkRewriter(
            SegmentsState state,
            ChunkStorageAdapter access,
            StorageWriter writer,
            ChunkCopier copier,
            InlineCheckpointScheduler checkpoints) {
        this.state = state;
        this.access = access;
        this.writer = writer;
        this.copier = copier;
        this.checkpoints = checkpoints;
    }

    void start(ReplyTo<? super SegmentReply> replyTo, Turn<SegmentCommand, SegmentReply> turn) {
        if (caller != null) {
            replyTo.lost("an earlier compaction is still rewriting chunks; retry later");
            return;
        }
        caller = replyTo;
        segmentId = 0;
        copier.setReserved(true);
        long changes = state.dirtySegments().lastSequence();
        schedule(later -> prepare(changes, later), turn);
    }

    void tick(Turn<SegmentCommand, SegmentReply> turn) {
        Step step = waiting;
        if (step != null) {
            waiting = null;
            schedule(step, turn);
        }
    }

    private void schedule(Step step, Turn<SegmentCommand, SegmentReply> turn) {
        InternalSegmentCommand.StorageTask.schedule(turn, step, () -> waiting = step);
    }

    /** Writes dirty segments first, because segments are enumerated by their rows. */
    private void prepare(long changes, Turn<SegmentCommand, SegmentReply> turn) {
        Step again = later -> prepare(changes, later);
        if (state.chunks().joins().isEmpty() && copier.inFlight() == 0) {
            schedule(state.dirtySegments().write(changes) ? this::visitNextSegment : again, turn);
        } else {
            waiting = again;
        }
    }

    private void visitNextSegment(Turn<SegmentCommand, SegmentReply> turn) {
        long id = state.rows().nextId(segmentId);
        if (id == 0) {
            long generation = state.inline().wasUsed() ? state.rowStore().generationWithChanges() : 0;
            if (state.rowStore().generation() < generation) {
                checkpoints.request();
            }
            awaitRowsWritten(generation, turn);
            return;
        }
        Segment segment = state.find(id);
        if (segment != null) {
            trimInlinePiece(segment, turn);
        }
        segmentId = id;
        if (segment != null && segment.startOffset() > 0) {
            writer.closeUnusedChunk(segment, turn);
            countLiveBytes(segment);
        }
        proceed(turn);
    }

    /** The caller compacts the row store next, which erases only the rows whose removal has reached it. */
    private void awaitRowsWritten(long generation, Turn<SegmentCommand, SegmentReply> turn) {
        if (state.rowStore().generation() >= generation) {
            turn.replyConfirmed(finish(), SegmentReply.Ok.INSTANCE);
        } else {
            waiting = later -> awaitRowsWritten(generation, later);
        }
    }

    private void trimInlinePiece(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        ExtentList extents = segment.extents();
        if (extents != null
                && extents.count() > 0
                && extents.isInline(0)
                && extents.offset(0) < segment.startOffset()) {
            state.inline().pack(segment, List.of(0), turn);
        }
    }

    /** Includes all chunks, because merges and out-of-order flushes put old bytes into chunks other than the first. */
    private void countLiveBytes(Segment segment) {
        ExtentList extents = segment.extents();
        for (int i = 0; extents != null && i < extents.count(); i++) {
            if (extents.isInStorage(i)) {
                liveBytes.merge(
                        extents.chunk(i), extents.liveBytes(i, segment.startOffset(), segment.length()), Integer::sum);
            }
        }
        // Compare these now, before they grow.
        liveBytes.entrySet().removeIf(entry -> {
            Chunk growing = state.chunks().growing(entry.getKey());
            return growing != null && growing.length() == entry.getValue();
        });
    }

    private void proceed(Turn<SegmentCommand, SegmentReply> turn) {
        schedule(liveBytes.isEmpty() ? this::visitNextSegment : this::checkChunk, turn);
    }

    private void checkChunk(Turn<SegmentCommand, SegmentReply> turn) {
        Map.Entry<Long, Integer> entry = liveBytes.firstEntry();
        Chunk chunk = state.chunks().find(entry.getKey());
        Segment segment = chunk == null || chunk.length() == entry.getValue() ? null : segmentUsing(chunk);
        if (chunk == null || segment == null) {
            liveBytes.pollFirstEntry();
            proceed(turn);
        } else if (state.chunks().growing(chunk.number()) != null) {
            writer.sealEarly(segment, chunk.number(), turn);
            waiting = this::checkChunk;
        } else {
            liveBytes.pollFirstEntry();
            copy(segment, chunk, turn.committedFrame());
        }
    }

    /** Returns the current segment, or null if a deletion or truncation has made the chunk unused. */
    private @Nullable Segment segmentUsing(Chunk chunk) {
        Segment segment = state.find(segmentId);
        ExtentList extents = segment == null ? null : segment.extents();
        return extents != null && extents.hasChunk(chunk.number()) ? segment : null;
    }

    private void copy(Segment segment, Chunk source, long committedFrame) {
        ExtentList extents = Objects.requireNonNull(segment.extents());
        String name = access.name(source);
        List<ChunkSlice> slices = new ArrayList<>();
        for (int i = 0; i < extents.count(); i++) {
            if (extents.isInChunk(i) && extents.chunk(i) == source.number()) {
                long truncated = Math.max(0, segment.startOffset() - extents.offset(i));
                slices.add(new ChunkSlice(
                        name,
                        extents.chunkOffset(i) + truncated,
                        extents.liveBytes(i, segment.startOffset(), segment.length())));
            }
        }
        List<ChunkLabel> labels = SegmentLabelBuilder.forRewrite(segment, source.number(), committedFrame);
        copier.copyChunks(segment, slices, labels, new ChunkCopier.Copy() {
            @Override
            public boolean isApplicable(ExtentList current) {
                return current.hasChunk(source.number());
            }

            @Override
            public void logResult(Chunk target, Turn<SegmentCommand, SegmentReply> turn) {
                new TierRecord.ChunkRewritten(
                                segment.id(), source.number(), target.number(), target.epoch(), target.length())
                        .logTo(turn);
            }

            @Override
            public void onFinished(Turn<SegmentCommand, SegmentReply> turn) {
                proceed(turn);
            }

            @Override
            public void onFailed(StorageException failure, Turn<SegmentCommand, SegmentReply> turn) {
                finish().lost("cannot erase the truncated data of " + segment.name() + ": " + failure.getMessage()
                        + (failure.isDamage() ? "; restore the file, or truncate the stream after the damage" : ""));
            }
        });
    }

    private ReplyTo<? super SegmentReply> finish() {
        ReplyTo<? super SegmentReply> replyTo = Objects.requireNonNull(caller);
        caller = null;
        liveBytes.clear();
        copier.setReserved(false);
        return replyTo;
    }

    void onPartitionLost(String reason) {
        if (caller != null) {
            finish().lost(reason);
        }
    }
}
