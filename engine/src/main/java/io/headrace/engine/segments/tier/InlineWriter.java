/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.InlineDataStore;
import io.headrace.engine.segments.InternalSegmentCommand;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsState;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Decides which flushes go to {@link InlineDataStore} instead of a chunk, and writes them. */
final class InlineWriter {
    /** After this many flushes without an idle period, a segment is likely to continue. */
    private static final int STEADY_FLUSHES = 16;

    private final SegmentsState state;
    private final TierContext tier;
    private final InlineCheckpointScheduler checkpoints;
    private final InlineSpiller spiller;
    private final List<InternalSegmentCommand.WriteInline> rejected = new ArrayList<>();
    private long pendingBytes;

    InlineWriter(SegmentsState state, TierContext tier, InlineCheckpointScheduler checkpoints, InlineSpiller spiller) {
        this.state = state;
        this.tier = tier;
        this.checkpoints = checkpoints;
        this.spiller = spiller;
    }

    /** Returns whether a flush of the given size may be stored inline now. */
    boolean accepts(long bytes, long now) {
        InlineLimits limits = tier.inlineLimits();
        return bytes < limits.flushBytes()
                && state.inline().bytes() + pendingBytes + bytes <= limits.partitionBytes()
                && !checkpoints.isOverdue(now)
                && tier.mayInline().getAsBoolean();
    }

    /** Returns whether a segment keeps causing checkpoints, which cost more than appends to an open chunk. */
    boolean prefersOpenChunk(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        return recentFlushes(segment, turn.now()) >= STEADY_FLUSHES && turn.rebuildFrame() != Long.MAX_VALUE;
    }

    private int recentFlushes(Segment segment, long now) {
        return now - segment.lastInlineFlushMillis < tier.options().limits().idleMillis() ? segment.inlineFlushes : 0;
    }

    boolean isWriting() {
        return pendingBytes > 0;
    }

    /** Takes a batch's data and logs it in a later turn, which waits while the row store is backlogged. */
    void write(
            FlushPipeline pipeline,
            FlushBatch batch,
            Consumer<Turn<SegmentCommand, SegmentReply>> onWritten,
            Turn<SegmentCommand, SegmentReply> turn) {
        ByteBuf content = takeContent(batch);
        pendingBytes += batch.size();
        submit(
                new InternalSegmentCommand.WriteInline(later -> {
                    later.mustSucceed();
                    pendingBytes -= batch.size();
                    if (!pipeline.segmentRemoved) {
                        Segment segment = pipeline.segment;
                        InlineDataStore.write(segment, batch.from(), content, later);
                        segment.inlineFlushes = recentFlushes(segment, later.now()) + 1;
                        segment.lastInlineFlushMillis = later.now();
                        checkpoints.onFlushed(pipeline.pendingSince.millis());
                        spiller.addCandidate(segment);
                    }
                    onWritten.accept(later);
                }),
                turn);
    }

    /** Copies the data to the heap, so that a command that is never executed leaks nothing. */
    private static ByteBuf takeContent(FlushBatch batch) {
        ByteBuf pooled = batch.take();
        try {
            return Unpooled.wrappedBuffer(ByteBufUtil.getBytes(pooled));
        } finally {
            pooled.release();
        }
    }

    private void submit(InternalSegmentCommand.WriteInline command, Turn<SegmentCommand, SegmentReply> turn) {
        turn.executeLater(command, ReplyTo.ifLost(reason -> rejected.add(command)));
    }

    void tick(Turn<SegmentCommand, SegmentReply> turn) {
        for (int left = rejected.size(); left > 0; left--) {
            submit(rejected.remove(0), turn);
        }
    }
}
