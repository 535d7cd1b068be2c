/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.ExtentList;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsState;
import io.headrace.engine.segments.tier.FlushPipeline.Step;
import io.headrace.engine.segments.tier.FlushPipeline.Timestamp;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Flushes committed segment data from the log to chunks, oldest first and several segments at a time. Each flush
 * gathers consecutive extents, reloads evicted frames, and passes the data to {@link OpenChunkManager} as a single write.
 * Very small flushes go to {@link InlineWriter} instead.
 *
 * <p>If the storage supports reading unsealed chunks, each segment keeps one chunk open. At the open chunk limit, small
 * flushes are written as complete chunks instead. This saves one sync compared to opening a chunk that would soon be
 * sealed to stay within the limit.
 */
final class StorageWriter implements OpenChunkManager.WriteListener {
    /** At the open chunk limit, a segment needs more unflushed data than this to open a chunk. */
    private static final int MIN_OPEN_CHUNK_BYTES = 1 << 20;

    /** Maximum number of flushes started per turn. */
    private static final int FLUSHES_PER_TURN = 64;

    private final SegmentsState state;
    private final String partition;
    private final TierOptions options;
    private final TierLimits limits;
    private final NodeBudget.Share flushShare;
    private final NodeBudget.Share backlogShare;
    private final FlushPipelineAllocator pipelines;
    private final ChunkStorageAdapter access;
    private final ByteBufAllocator allocator;
    private final CopyBufferPool copyPool;
    private final BufferGatherer gatherer;
    private final OpenChunkManager chunks;
    private final InlineWriter inline;
    private final EarlyFlushPolicy earlyFlush;
    private final Backoff backoff = ChunkStorageAdapter.newBackoff();

    /** Pipelines with data to flush. */
    private final FlushQueue queue;

    /** Pipelines waiting for frames to be reloaded. */
    private final FrameReloader reloader = new FrameReloader();

    /** Pipelines with a batch ready to write. */
    private final Set<FlushPipeline> ready = new LinkedHashSet<>();

    /** Pipelines that were due in this turn but whose data is not committed yet. */
    private final List<FlushPipeline> uncommitted = new ArrayList<>();

    /** Total size of the batches waiting to be written, in bytes. */
    private long gatheredBytes;

    /** Number of pipelines with a storage call in flight. */
    private int inFlight;

    private long bytesInFlight;
    private long flushedBytes;

    /** @param sealListener called with the segment whenever one of its chunks is sealed */
    StorageWriter(
            SegmentsState state,
            TierContext tier,
            NodeBudget.Share openChunks,
            FlushPipelineAllocator pipelines,
            ChunkStorageAdapter access,
            ByteBufAllocator allocator,
            RecentExtentCache recent,
            InlineWriter inline,
            Consumer<Segment> sealListener) {
        this.state = state;
        this.partition = tier.partition();
        this.options = tier.options();
        this.limits = options.limits();
        this.flushShare = tier.budgets().flushes().newShare(limits.bytesInFlight());
        this.backlogShare = tier.budgets().backlog().newShare(options.pressureBytes());
        this.pipelines = pipelines;
        this.access = access;
        this.inline = inline;
        this.allocator = allocator;
        this.copyPool = new CopyBufferPool(allocator, tier.budgets().copies());
        this.gatherer = new BufferGatherer(allocator, copyPool::buffer);
        this.chunks = new OpenChunkManager(state, limits, openChunks, access, recent, sealListener, this);
        this.earlyFlush = new EarlyFlushPolicy(options);
        this.queue = new FlushQueue(options, earlyFlush);
    }

    /** Schedules a flush after an append. */
    void onAppended(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        scheduleFlush(segment, true, turn);
    }

    /** Requeues a merge target, which may now contain older data. */
    void onMerged(Segment target, Turn<SegmentCommand, SegmentReply> turn) {
        FlushPipeline pipeline = target.pipeline();
        if (pipeline != null && pipeline.step == Step.QUEUED) {
            queue.remove(pipeline);
            queue.add(pipeline);
        }
        onAppended(target, turn);
    }

    /** Schedules a flush for a segment with unflushed data that was found by a scan. */
    void onSegmentScanned(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        scheduleFlush(segment, false, turn);
    }

    private void scheduleFlush(Segment segment, boolean triggeredByAppend, Turn<SegmentCommand, SegmentReply> turn) {
        FlushPipeline pipeline = segment.pipeline();
        if (pipeline == null) {
            pipeline = pipelines.tryAllocate(segment, triggeredByAppend, timestamp(turn.now()));
            if (pipeline == null) {
                return;
            }
            queue.add(pipeline);
        } else if (pipeline.step == Step.IDLE) {
            pipeline.pendingSince = timestamp(turn.now());
            queue.add(pipeline);
        }
        queue.expediteIfLarge(pipeline);
    }

    private Timestamp timestamp(long now) {
        return new Timestamp(now, state.appendedBytes());
    }

    /** Cancels flushing for a deleted or merged segment. */
    void onSegmentRemoved(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        FlushPipeline pipeline = segment.pipeline();
        if (pipeline == null) {
            return;
        }
        pipelines.release(pipeline);
        earlyFlush.remove(pipeline);
        pipeline.segmentRemoved = true;
        switch (pipeline.step) {
            case IDLE -> {}
            case QUEUED -> queue.remove(pipeline);
            case READING -> reloader.remove(pipeline);
            case READY -> ready.remove(pipeline);
            case IN_FLIGHT -> {
                // Cleanup continues when the storage call completes.
                return;
            }
        }
        discardBatch(pipeline);
        chunks.seal(pipeline, turn);
    }

    /** Returns whether this owner may still write to the chunk. */
    boolean isOpen(long chunk) {
        return chunks.contains(chunk);
    }

    /** Stops appending to one of a segment's chunks, and seals it soon. */
    void sealEarly(Segment segment, long chunk, Turn<SegmentCommand, SegmentReply> turn) {
        FlushPipeline pipeline = segment.pipeline();
        if (pipeline != null) {
            chunks.sealEarly(pipeline, chunk, turn);
            if (pipeline.step == Step.IDLE) {
                markIdle(pipeline);
            }
        }
    }

    /** Closes a segment's open chunk if all of its data has been truncated, so that it can be deleted. */
    void closeUnusedChunk(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        FlushPipeline pipeline = segment.pipeline();
        if (pipeline != null && (pipeline.step == Step.IDLE || pipeline.step == Step.QUEUED)) {
            chunks.sealUnusable(pipeline, turn);
            if (pipeline.step == Step.IDLE) {
                markIdle(pipeline);
            }
        }
    }

    /** Makes the segments due whose data would be stored inline. */
    void expediteSmallSegments(Turn<SegmentCommand, SegmentReply> turn) {
        queue.expediteAll(pipeline -> shouldInline(pipeline, 0, turn));
    }

    /** Returns whether early or inline flushes are unfinished. */
    boolean isExpediting() {
        return queue.hasExpedited() || inline.isWriting();
    }

    /** Returns whether the most recent storage calls failed. */
    boolean isFailing() {
        return backoff.isFailing();
    }

    /** Returns the arrival time of the oldest unflushed data in epoch milliseconds, or {@code now} if there is none. */
    long oldestPendingMillis(long now) {
        long oldest = queue.oldestMillis(now);
        for (Collection<FlushPipeline> started : List.of(ready, reloader.first())) {
            Iterator<FlushPipeline> first = started.iterator();
            if (first.hasNext()) {
                oldest = Math.min(oldest, first.next().pendingSince.millis());
            }
        }
        return oldest;
    }

    FlushProgress progress() {
        return new FlushProgress(state.appendedBytes(), flushedBytes, earlyFlush.waitingBytes());
    }

    void tick(Turn<SegmentCommand, SegmentReply> turn) {
        earlyFlush.resize(turn.localLogBytes(), access.readableBeforeSeal());
        for (FlushPipeline idle = chunks.nextToSeal(turn.now()); idle != null; idle = chunks.nextToSeal(turn.now())) {
            chunks.seal(idle, turn);
            if (idle.step == Step.IDLE) {
                pipelines.release(idle);
            }
        }
        long unreadable = reloader.pollUnreadableFrame(turn.now());
        if (unreadable > 0) {
            onFrameLoaded(unreadable, turn);
        } else {
            startFlushes(turn);
        }
        copyPool.tick(turn.now());
        inline.tick(turn);
    }

    /**
     * Resumes flushes after a frame read has succeeded or failed. Segments that still need an unreadable frame wait for
     * it again.
     */
    void onFrameLoaded(long frame, Turn<SegmentCommand, SegmentReply> turn) {
        for (FlushPipeline pipeline : reloader.completeRead(frame)) {
            flush(pipeline, turn);
        }
        startFlushes(turn);
    }

    void onPartitionLost() {
        flushShare.close();
        backlogShare.close();
        reloader.clear(this::discardBatch);
        ready.forEach(this::discardBatch);
        ready.clear();
        copyPool.release();
        chunks.onPartitionLost();
    }

    /** Starts flushes and writes up to the concurrency limits. */
    private void startFlushes(Turn<SegmentCommand, SegmentReply> turn) {
        int limit = backoff.isFailing() ? 1 : limits.inFlight();
        int started = 0;
        Timestamp now = timestamp(turn.now());
        while (inFlight < limit && bytesInFlight < flushShare.limit() && !backoff.isBackingOff(turn.now())) {
            if (ready.isEmpty() && !hasCapacity()) {
                // No memory is left to extend these batches, so write them as they are.
                reloader.removeWithPartialBatch().forEach(this::markReady);
            }
            Iterator<FlushPipeline> first = ready.iterator();
            if (first.hasNext()) {
                FlushPipeline pipeline = first.next();
                first.remove();
                write(pipeline, turn);
                continue;
            }
            FlushPipeline next = started++ < FLUSHES_PER_TURN && hasCapacity()
                    ? queue.next(now, isBacklogHigh(), turn.reclaimBelow())
                    : null;
            if (next == null) {
                break;
            }
            next.flushStart = now;
            next.flushStartLength = next.segment.length();
            next.outOfOrder = shouldFlushOutOfOrder(next, turn);
            flush(next, turn);
        }
        if (hasCapacity()) {
            reloader.readNext(turn);
        }
        uncommitted.forEach(queue::expedite);
        uncommitted.clear();
        flushShare.setUsed(gatheredBytes + bytesInFlight);
        backlogShare.setUsed(state.backlogBytes());
    }

    /**
     * Returns whether to flush regardless of age, because the backlog is large or because segments with older data may
     * be waiting for a pipeline.
     */
    private boolean isBacklogHigh() {
        return state.backlogBytes() >= backlogShare.limit() || pipelines.isSaturated();
    }

    /** Returns whether the memory limit allows gathering more data. */
    private boolean hasCapacity() {
        return gatheredBytes + bytesInFlight < flushShare.limit();
    }

    /**
     * Returns whether the next flush should write in-memory data before older, evicted data. The two kinds of flush
     * alternate so that both make progress. Otherwise, under sustained load, all data would be evicted before it is
     * flushed.
     */
    private boolean shouldFlushOutOfOrder(FlushPipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        Segment segment = pipeline.segment;
        ExtentList extents = segment.extents();
        if (extents == null || frameToReload(extents, extents.firstInLog(), turn) == 0) {
            return false;
        }
        int from = outOfOrderIndex(pipeline, extents);
        if (pipeline.outOfOrderOffset == 0 || frameToReload(extents, from, turn) > 0) {
            pipeline.outOfOrderOffset = segment.length();
            return false;
        }
        return pipeline.leadBytes <= 0 && segment.length() - pipeline.outOfOrderOffset >= options.flushBytes();
    }

    /** Returns the index of the extent at which an out-of-order flush starts. */
    private static int outOfOrderIndex(FlushPipeline pipeline, ExtentList extents) {
        return pipeline.outOfOrderOffset >= pipeline.segment.length()
                ? extents.count()
                : extents.firstInLog(extents.indexOf(pipeline.outOfOrderOffset));
    }

    /** Gathers a segment's next extents, or starts opening a chunk or reloading a frame if that is required first. */
    private void flush(FlushPipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        Segment segment = pipeline.segment;
        ExtentList extents = segment.extents();
        int oldest = extents == null ? 0 : extents.firstInLog();
        if (extents == null || oldest == extents.count()) {
            discardBatch(pipeline);
            markIdle(pipeline);
            return;
        }
        int newer = pipeline.outOfOrder ? outOfOrderIndex(pipeline, extents) : extents.count();
        int first = newer < extents.count() ? newer : oldest;
        chunks.sealUnusable(pipeline, turn);
        if (pipeline.chunk == null
                && pipeline.batch == null
                && shouldOpenChunk(segment, turn.now())
                && !shouldInline(pipeline, 0, turn)) {
            markInFlight(pipeline);
            chunks.open(pipeline);
            return;
        }
        FlushBatch batch = takeOrCreateBatch(pipeline, extents.offset(first));
        int begin = batch.to() < segment.length() ? extents.indexOf(batch.to()) : extents.count();
        long limit = Math.min(Math.min(limits.batchBytes(), flushShare.limit()), chunks.remainingCapacity(pipeline));
        int end = batch.add(segment, extents, begin, limit, gatherer, turn);
        long missing = frameToReload(extents, end, turn);
        if (batch.size() > 0) {
            pipeline.batch = batch;
            gatheredBytes += batch.size();
        }
        if (missing > 0
                && !(pipeline.outOfOrder && batch.size() > 0)
                && batch.size() < Math.min(FrameReloader.TARGET_BATCH_BYTES, limit)) {
            reloader.add(pipeline, missing);
        } else if (batch.size() > 0) {
            if (missing > 0 && inFlight == 0) {
                // Overlap the next read with this write.
                reloader.readAhead(missing, turn);
            }
            markReady(pipeline);
        } else {
            queue.add(pipeline);
            uncommitted.add(pipeline);
        }
    }

    /** Returns whether to open a chunk for the segment's next flush instead of writing a complete chunk. */
    private boolean shouldOpenChunk(Segment segment, long now) {
        return access.readableBeforeSeal()
                && !chunks.isLowOnSpace(now)
                && !chunks.isOverLimit()
                && !(chunks.isAtLimit() && segment.logBytes() <= MIN_OPEN_CHUNK_BYTES);
    }

    /**
     * Returns whether to flush to a row. After a storage failure, only a write to a chunk can show that it has recovered.
     *
     * @param batchBytes the size of the gathered data, which may have been truncated since
     */
    private boolean shouldInline(FlushPipeline pipeline, long batchBytes, Turn<SegmentCommand, SegmentReply> turn) {
        Segment segment = pipeline.segment;
        return pipeline.chunk == null
                && !backoff.isFailing()
                && inline.accepts(Math.max(batchBytes, segment.logBytes()), turn.now())
                && !(inline.prefersOpenChunk(segment, turn) && shouldOpenChunk(segment, turn.now()));
    }

    /** Returns the pending batch if its data is still needed, or a new batch otherwise. */
    private FlushBatch takeOrCreateBatch(FlushPipeline pipeline, long from) {
        FlushBatch batch = takeBatch(pipeline);
        if (batch != null && from < batch.to()) {
            return batch;
        }
        if (batch != null) {
            batch.release();
        }
        return new FlushBatch(allocator, partition, pipeline.segment, from);
    }

    private @Nullable FlushBatch takeBatch(FlushPipeline pipeline) {
        FlushBatch batch = pipeline.batch;
        if (batch != null) {
            pipeline.batch = null;
            gatheredBytes -= batch.size();
        }
        return batch;
    }

    private void discardBatch(FlushPipeline pipeline) {
        FlushBatch batch = takeBatch(pipeline);
        if (batch != null) {
            batch.release();
        }
    }

    /** Returns the frame to reload for an extent, or 0 if it is in memory or the extent cannot be flushed now. */
    private static long frameToReload(ExtentList extents, int index, Turn<SegmentCommand, SegmentReply> turn) {
        if (index == extents.count() || extents.isInChunk(index)) {
            return 0;
        }
        long frame = extents.frame(index);
        return frame <= turn.committedFrame() && turn.frame(frame) == null ? frame : 0;
    }

    private void markReady(FlushPipeline pipeline) {
        pipeline.step = Step.READY;
        ready.add(pipeline);
    }

    private void write(FlushPipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        FlushBatch batch = takeBatch(pipeline);
        if (batch == null) {
            throw new IllegalStateException("no batch to write for segment " + pipeline.segment.name());
        }
        pipeline.bytesInFlight = batch.size();
        if (pipeline.outOfOrder) {
            pipeline.outOfOrderOffset = batch.to();
            pipeline.leadBytes += batch.size();
        } else {
            pipeline.leadBytes = Math.max(0, pipeline.leadBytes - batch.size());
        }
        markInFlight(pipeline);
        if (shouldInline(pipeline, batch.size(), turn)) {
            inline.write(pipeline, batch, later -> onFlushed(pipeline, later), turn);
        } else {
            chunks.write(pipeline, batch);
        }
    }

    private void markInFlight(FlushPipeline pipeline) {
        pipeline.step = Step.IN_FLIGHT;
        inFlight++;
        bytesInFlight += pipeline.bytesInFlight;
    }

    private void onCallCompleted(FlushPipeline pipeline) {
        inFlight--;
        bytesInFlight -= pipeline.bytesInFlight;
        pipeline.bytesInFlight = 0;
    }

    @Override
    public void onOpened(FlushPipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        onCallCompleted(pipeline);
        backoff.reset();
        if (!pipeline.segmentRemoved) {
            flush(pipeline, turn);
        }
        startFlushes(turn);
    }

    @Override
    public void onWritten(FlushPipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        backoff.reset();
        onFlushed(pipeline, turn);
    }

    private void onFlushed(FlushPipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        flushedBytes += pipeline.bytesInFlight;
        onCallCompleted(pipeline);
        if (pipeline.segmentRemoved) {
            chunks.seal(pipeline, turn);
        } else if (pipeline.segment.logBytes() == 0) {
            markIdle(pipeline);
        } else {
            queue.add(pipeline);
            if (hasOlderUnflushedData(pipeline)) {
                queue.expedite(pipeline);
            } else {
                pipeline.pendingSince = pipeline.flushStart;
                queue.expediteIfLarge(pipeline);
            }
        }
        startFlushes(turn);
    }

    /** Returns whether data appended before the flush started is still unflushed. */
    private static boolean hasOlderUnflushedData(FlushPipeline pipeline) {
        ExtentList extents = pipeline.segment.extents();
        int first = extents == null ? 0 : extents.firstInLog();
        return extents != null && first < extents.count() && extents.offset(first) < pipeline.flushStartLength;
    }

    @Override
    public void onFailed(FlushPipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        onCallCompleted(pipeline);
        backoff.recordFailure(turn.now());
        if (!pipeline.segmentRemoved) {
            queue.add(pipeline);
        }
    }

    /** Marks a pipeline as idle, and releases it unless it has an open chunk. */
    private void markIdle(FlushPipeline pipeline) {
        earlyFlush.remove(pipeline);
        pipeline.step = Step.IDLE;
        if (pipeline.chunk == null) {
            pipelines.release(pipeline);
        }
    }
}
