/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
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
import io.headrace.tiering.StorageException;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Keeps inline data within its {@link InlineLimits}, one segment at a time. It <em>spills</em> a segment's rows to a
 * chunk through {@link ChunkCopier}, and <em>packs</em> runs of tiny rows into one.
 */
final class InlineSpiller {
    /** Other segments are reconsidered at their next flush, or when the partition nears its limit. */
    private static final int MAX_CANDIDATES = 4_096;

    private static final int PIECES_PER_PACK = 16;

    /** Pieces below this fraction of the flush limit are packed, which bounds the bytes that are copied repeatedly. */
    private static final int PACK_DIVISOR = 4;

    private static final int MAX_PACKED_PIECE_BYTES = 4 << 10;
    private static final int MAX_PIECES_PER_SPILL = 1_024;
    private static final int MAX_BYTES_PER_SPILL = 1 << 20;

    private final SegmentsState state;
    private final TierContext tier;
    private final ChunkCopier copier;
    private final InlineCheckpointScheduler checkpoints;
    private final Consumer<Segment> spillListener;
    private final Backoff backoff = ChunkStorageAdapter.newBackoff();
    private final Set<Long> candidates = new LinkedHashSet<>();
    private boolean isBusy;

    /** The total inline size when the index was last found empty. */
    private long unspillableBytes;

    InlineSpiller(
            SegmentsState state,
            TierContext tier,
            ChunkCopier copier,
            InlineCheckpointScheduler checkpoints,
            Consumer<Segment> spillListener) {
        this.state = state;
        this.tier = tier;
        this.copier = copier;
        this.checkpoints = checkpoints;
        this.spillListener = spillListener;
    }

    /** Queues a segment whose inline data has grown, if it may need work. */
    void addCandidate(Segment segment) {
        ExtentList extents = segment.extents();
        if (extents != null
                && segment.inlineBytes > 0
                && candidates.size() < MAX_CANDIDATES
                && (isLarge(segment) || extents.count() >= PIECES_PER_PACK)) {
            candidates.add(segment.id());
        }
    }

    private boolean isLarge(Segment segment) {
        return segment.inlineBytes >= tier.inlineLimits().segmentBytes();
    }

    boolean isFailing() {
        return backoff.isFailing();
    }

    void tick(Turn<SegmentCommand, SegmentReply> turn) {
        if (isBusy || copier.isReserved() || backoff.isBackingOff(turn.now())) {
            return;
        }
        if (candidates.isEmpty() && !isUnderPressure()) {
            // The data of a failed spill may have been deleted.
            backoff.reset();
        } else {
            isBusy = true;
            InternalSegmentCommand.StorageTask.schedule(turn, this::step, () -> isBusy = false);
        }
    }

    private boolean isUnderPressure() {
        long bytes = state.inline().bytes();
        return bytes > tier.inlineLimits().pressureBytes() && bytes != unspillableBytes;
    }

    private void step(Turn<SegmentCommand, SegmentReply> turn) {
        if (copier.isReserved()) {
            isBusy = false;
            return;
        }
        long largest = isUnderPressure() ? state.inline().findLargest() : 0;
        long id = largest != 0 || candidates.isEmpty()
                ? largest
                : candidates.iterator().next();
        Segment segment = id == 0 ? null : state.find(id);
        List<Integer> pieces = segment == null ? List.of() : settledPieces(segment, turn.committedFrame());
        if (largest == 0) {
            unspillableBytes = state.inline().bytes();
        }
        if (segment != null && (largest != 0 || isLarge(segment) || pieces.size() == MAX_PIECES_PER_SPILL)) {
            if (pieces.isEmpty()) {
                // Wait for the commit of a merge.
                isBusy = false;
            } else {
                spill(segment, pieces, turn.committedFrame());
            }
            return;
        }
        if (segment == null || !pack(segment, pieces, turn)) {
            candidates.remove(id);
        }
        proceed(turn);
    }

    private void proceed(Turn<SegmentCommand, SegmentReply> turn) {
        isBusy = false;
        tick(turn);
    }

    /** Returns the indexes of the first inline pieces whose offsets are committed. */
    private static List<Integer> settledPieces(Segment segment, long committedFrame) {
        List<Integer> pieces = new ArrayList<>();
        ExtentList extents = segment.extents();
        long limit = segment.settledLength(committedFrame);
        long bytes = 0;
        for (int i = 0; extents != null && i < extents.count() && extents.offset(i) < limit; i++) {
            if (extents.isInline(i) && pieces.size() < MAX_PIECES_PER_SPILL && bytes < MAX_BYTES_PER_SPILL) {
                pieces.add(i);
                bytes += liveBytes(segment, i);
            }
        }
        return pieces;
    }

    private static int liveBytes(Segment segment, int piece) {
        return Objects.requireNonNull(segment.extents()).liveBytes(piece, segment.startOffset(), segment.length());
    }

    /** Packs the first run of tiny pieces that is full, or that a chunk has ended. Returns false if there is none. */
    private boolean pack(Segment segment, List<Integer> pieces, Turn<SegmentCommand, SegmentReply> turn) {
        List<Integer> tiny = pieces.stream()
                .filter(piece -> liveBytes(segment, piece)
                        < Math.min(MAX_PACKED_PIECE_BYTES, tier.inlineLimits().flushBytes() / PACK_DIVISOR))
                .toList();
        int start = 0;
        for (int i = 1; i < tiny.size() && tier.mayInline().getAsBoolean(); i++) {
            int piece = tiny.get(i);
            if (piece != tiny.get(i - 1) + 1) {
                start = i;
            } else if (i + 1 - start == PIECES_PER_PACK || precedesChunk(segment, piece)) {
                state.inline().pack(segment, tiny.subList(start, i + 1), turn);
                return true;
            }
        }
        return false;
    }

    private static boolean precedesChunk(Segment segment, int piece) {
        ExtentList extents = Objects.requireNonNull(segment.extents());
        return piece + 1 < extents.count() && extents.isInStorage(piece + 1);
    }

    private void spill(Segment segment, List<Integer> pieces, long committedFrame) {
        ByteBuf content = state.inline().read(segment, pieces);
        ExtentList extents = Objects.requireNonNull(segment.extents());
        List<Chunk.Source> sources = pieces.stream()
                .map(piece -> new Chunk.Source(extents.chunk(piece), liveBytes(segment, piece)))
                .toList();
        long end = extents.end(pieces.get(pieces.size() - 1), segment.length());
        List<ChunkLabel> labels =
                SegmentLabelBuilder.forSpill(segment, pieces, checkpoints.savedBelow(), committedFrame);
        copier.copyBytes(segment, content, labels, new ChunkCopier.Copy() {
            @Override
            public boolean isApplicable(ExtentList current) {
                return segment.startOffset() < end;
            }

            @Override
            public void logResult(Chunk target, Turn<SegmentCommand, SegmentReply> turn) {
                new TierRecord.Spilled(segment.id(), target.number(), target.epoch(), sources).logTo(turn);
                spillListener.accept(segment);
            }

            @Override
            public void onFinished(Turn<SegmentCommand, SegmentReply> turn) {
                backoff.reset();
                proceed(turn);
            }

            @Override
            public void onFailed(StorageException failure, Turn<SegmentCommand, SegmentReply> turn) {
                backoff.recordFailure(turn.now());
                isBusy = false;
            }
        });
    }
}
