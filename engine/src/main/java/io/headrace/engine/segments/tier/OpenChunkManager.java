/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.ExtentList;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsState;
import io.headrace.engine.segments.TierRecord;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.StorageException;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes segment data to chunks and logs the new location once the storage has acknowledged the write.
 *
 * <p>A chunk holds data from one segment, written by one owner. It is either written in a single call, or kept open
 * until it is full or idle or the open chunk limit is exceeded. After a failure the chunk is left unchanged: only its
 * logged length is valid, and the data is written to a new chunk.
 */
final class OpenChunkManager {
    /** A chunk that this owner writes to. */
    static final class OpenChunk {
        private final long number;
        private final ChunkWriter writer;

        /** Time of the last write. */
        private long lastWriteMillis;

        /** Whether a flush to this chunk has been logged. */
        private boolean recorded;

        private boolean sealsAfterWrite;
        private int labelBytes;

        private OpenChunk(long number, ChunkWriter writer, long now) {
            this.number = number;
            this.writer = writer;
            this.lastWriteMillis = now;
        }
    }

    /** Receives the outcome of each storage call in a turn. */
    interface WriteListener {
        void onOpened(FlushPipeline pipeline, Turn<SegmentCommand, SegmentReply> turn);

        void onWritten(FlushPipeline pipeline, Turn<SegmentCommand, SegmentReply> turn);

        /** Called when a storage call fails. None of its data is considered flushed. */
        void onFailed(FlushPipeline pipeline, Turn<SegmentCommand, SegmentReply> turn);
    }

    /**
     * Minimum rollover size that a segment can request. Creating a file for every few events could not keep up with
     * appends.
     */
    private static final int MIN_ROLLOVER_BYTES = 1 << 20;

    /** Limits the seals that can delay writes when thousands of chunks become idle at the same time. */
    private static final int MAX_CONCURRENT_SEALS = 16;

    /** Number of idle timeouts during which no chunk is kept open after the storage was full. */
    private static final int IDLE_PERIODS_AFTER_FULL = 10;

    private final SegmentsState state;
    private final TierLimits limits;
    private final NodeBudget.Share share;
    private final ChunkStorageAdapter access;
    private final RecentExtentCache recent;
    private final Consumer<Segment> sealListener;
    private final WriteListener listener;

    /** Pipelines with an open chunk, least recently used first. */
    private final Set<FlushPipeline> openPipelines = new LinkedHashSet<>();

    /** Numbers of the chunks that are open or being sealed. */
    private final Set<Long> numbers = new HashSet<>();

    /** Number of seal calls in flight. */
    private int sealsInFlight;

    /** Time until which chunks are not kept open, in epoch milliseconds. */
    private long wholeChunksUntil = Long.MIN_VALUE;

    /** @param sealListener called with the segment whenever one of its chunks is sealed */
    OpenChunkManager(
            SegmentsState state,
            TierLimits limits,
            NodeBudget.Share share,
            ChunkStorageAdapter access,
            RecentExtentCache recent,
            Consumer<Segment> sealListener,
            WriteListener listener) {
        this.state = state;
        this.limits = limits;
        this.share = share;
        this.access = access;
        this.recent = recent;
        this.sealListener = sealListener;
        this.listener = listener;
    }

    /** Returns whether this owner may still write to the chunk. */
    boolean contains(long chunk) {
        return numbers.contains(chunk);
    }

    /** Returns whether the open chunk limit has been reached. */
    boolean isAtLimit() {
        return openPipelines.size() >= share.limit();
    }

    /** Returns whether the open chunk limit is exceeded, so that chunks must be sealed before another is opened. */
    boolean isOverLimit() {
        return openPipelines.size() > share.limit();
    }

    /**
     * Returns whether the storage was recently full. An open chunk can reserve far more space than it uses (one block
     * per replica in HDFS), so in this state open chunks are sealed and new data is written as complete chunks.
     * This does not apply if open chunks can refer to the log, which takes less space.
     */
    boolean isLowOnSpace(long now) {
        return now < wholeChunksUntil;
    }

    private void onFailed(FlushPipeline pipeline, StorageException failure, Turn<SegmentCommand, SegmentReply> turn) {
        if (failure.kind() == StorageException.Kind.FULL && !access.referencesLog()) {
            wholeChunksUntil = turn.now() + IDLE_PERIODS_AFTER_FULL * limits.idleMillis();
        }
        listener.onFailed(pipeline, turn);
    }

    /** Returns the number of bytes that the next write may add to the segment's open chunk, or to a new chunk. */
    long remainingCapacity(FlushPipeline pipeline) {
        long requested = pipeline.segment.rolloverBytes();
        long rolloverBytes = requested > 0
                ? Math.max(requested, Math.min(MIN_ROLLOVER_BYTES, limits.rolloverBytes()))
                : limits.rolloverBytes();
        long length = pipeline.chunk == null ? 0 : pipeline.chunk.writer.length();
        return Math.min(rolloverBytes, ExtentList.MAX_CHUNK_BYTES / 2) - length;
    }

    /** Opens a chunk for a segment that has no open chunk. */
    void open(FlushPipeline pipeline) {
        long number = access.nextNumber();
        access.create(
                number,
                (writer, turn) -> {
                    if (pipeline.segmentRemoved) {
                        writer.close();
                        new TierRecord.ChunkAbandoned(number, access.epoch()).logTo(turn);
                    } else {
                        pipeline.chunk = new OpenChunk(number, writer, turn.now());
                        openPipelines.add(pipeline);
                        share.setUsed(openPipelines.size());
                        numbers.add(number);
                    }
                    listener.onOpened(pipeline, turn);
                },
                (failure, turn) -> {
                    access.abandon(number, failure, turn);
                    onFailed(pipeline, failure, turn);
                });
    }

    /** Writes a batch to the segment's open chunk, or to a new complete chunk if none is open. Takes the batch's data. */
    void write(FlushPipeline pipeline, FlushBatch batch) {
        if (pipeline.chunk == null) {
            put(pipeline, batch);
        } else {
            append(pipeline, pipeline.chunk, batch);
        }
    }

    private static List<ChunkLabel> labels(FlushBatch batch, int chunkOffset, boolean isFirst) {
        return List.of(batch.label().build(chunkOffset, isFirst));
    }

    private void append(FlushPipeline pipeline, OpenChunk chunk, FlushBatch batch) {
        int offset = (int) chunk.writer.length();
        List<ChunkLabel> labels = labels(batch, offset, chunk.labelBytes == 0);
        labels.forEach(label -> chunk.labelBytes += label.storedBytes());
        chunk.sealsAfterWrite |= chunk.labelBytes > ChunkLabel.MAX_BYTES_PER_CHUNK / 2;
        access.write(
                chunk.writer,
                batch.take(),
                batch.origin(),
                labels,
                (length, turn) -> {
                    chunk.lastWriteMillis = turn.now();
                    openPipelines.remove(pipeline);
                    openPipelines.add(pipeline);
                    boolean isNeeded = isUsable(chunk)
                            && recordFlush(pipeline, batch.from(), batch.to(), chunk.number, offset, turn);
                    chunk.recorded |= isNeeded;
                    if (!isNeeded
                            || chunk.sealsAfterWrite
                            || remainingCapacity(pipeline) <= 0
                            || (pipeline.segment.isSealed() && pipeline.segment.logBytes() == 0)) {
                        seal(pipeline, turn);
                    }
                    listener.onWritten(pipeline, turn);
                },
                (failure, turn) -> {
                    openPipelines.remove(pipeline);
                    numbers.remove(chunk.number);
                    pipeline.chunk = null;
                    chunk.writer.close();
                    if (!chunk.recorded) {
                        access.abandon(chunk.number, failure, turn);
                    }
                    onFailed(pipeline, failure, turn);
                });
    }

    private void put(FlushPipeline pipeline, FlushBatch batch) {
        long number = access.nextNumber();
        access.put(
                number,
                batch.take(),
                labels(batch, 0, true),
                (done, turn) -> {
                    if (recordFlush(pipeline, batch.from(), batch.to(), number, 0, turn)) {
                        new TierRecord.ChunkSealed(number).logTo(turn);
                        sealListener.accept(pipeline.segment);
                    } else {
                        new TierRecord.ChunkAbandoned(number, access.epoch()).logTo(turn);
                    }
                    listener.onWritten(pipeline, turn);
                },
                (failure, turn) -> {
                    access.abandon(number, failure, turn);
                    onFailed(pipeline, failure, turn);
                });
    }

    /** Logs the new location of flushed bytes. Returns false if the segment no longer contains them. */
    private boolean recordFlush(
            FlushPipeline pipeline,
            long from,
            long to,
            long chunk,
            int offset,
            Turn<SegmentCommand, SegmentReply> turn) {
        Segment segment = pipeline.segment;
        ExtentList extents = segment.extents();
        if (pipeline.segmentRemoved || extents == null || extents.count() == 0) {
            return false;
        }
        long start = Math.max(from, extents.offset(0));
        if (start >= to) {
            return false;
        }
        recent.add(segment, extents, start, to, turn);
        new TierRecord.Flushed(segment.id(), start, to, chunk, access.epoch(), offset + (int) (start - from))
                .logTo(turn);
        return true;
    }

    /**
     * Returns whether a chunk can accept more data. A chunk whose data has all been truncated is pending deletion and
     * cannot.
     */
    private boolean isUsable(OpenChunk chunk) {
        return !chunk.recorded || state.chunks().growing(chunk.number) != null;
    }

    /** Seals the segment's open chunk if it cannot accept more data. */
    void sealUnusable(FlushPipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        if (pipeline.chunk != null && !isUsable(pipeline.chunk)) {
            seal(pipeline, turn);
        }
    }

    /**
     * Returns the pipeline with the least recently used chunk if that chunk is idle, the open chunk limit is exceeded,
     * or space is low. Returns null otherwise, or if the chunk has a pending write or the seal concurrency limit is
     * reached.
     */
    @Nullable
    FlushPipeline nextToSeal(long now) {
        share.setUsed(openPipelines.size());
        if (openPipelines.isEmpty() || sealsInFlight >= MAX_CONCURRENT_SEALS) {
            return null;
        }
        FlushPipeline eldest = openPipelines.iterator().next();
        boolean keepOpen = eldest.chunk != null
                && eldest.chunk.lastWriteMillis > now - limits.idleMillis()
                && !isOverLimit()
                && !isLowOnSpace(now);
        return isWriting(eldest) || keepOpen ? null : eldest;
    }

    /** Seals a chunk if it is the segment's open chunk, at once or after its pending write. */
    void sealEarly(FlushPipeline pipeline, long number, Turn<SegmentCommand, SegmentReply> turn) {
        OpenChunk chunk = pipeline.chunk;
        if (chunk == null || chunk.number != number) {
            return;
        }
        if (isWriting(pipeline)) {
            chunk.sealsAfterWrite = true;
        } else {
            seal(pipeline, turn);
        }
    }

    private static boolean isWriting(FlushPipeline pipeline) {
        return pipeline.step == FlushPipeline.Step.READY || pipeline.step == FlushPipeline.Step.IN_FLIGHT;
    }

    /** Seals the segment's open chunk, if any. */
    void seal(FlushPipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        OpenChunk chunk = pipeline.chunk;
        if (chunk == null) {
            return;
        }
        pipeline.chunk = null;
        openPipelines.remove(pipeline);
        if (state.chunks().growing(chunk.number) == null) {
            chunk.writer.close();
            numbers.remove(chunk.number);
            if (!chunk.recorded) {
                new TierRecord.ChunkAbandoned(chunk.number, access.epoch()).logTo(turn);
            }
            return;
        }
        sealsInFlight++;
        access.seal(
                chunk.writer,
                (length, later) -> {
                    sealsInFlight--;
                    numbers.remove(chunk.number);
                    onSealed(chunk.number, later);
                },
                (failure, later) -> {
                    sealsInFlight--;
                    numbers.remove(chunk.number);
                    chunk.writer.close();
                });
    }

    private void onSealed(long number, Turn<SegmentCommand, SegmentReply> turn) {
        Chunk chunk = state.chunks().growing(number);
        if (chunk == null) {
            return;
        }
        new TierRecord.ChunkSealed(number).logTo(turn);
        Segment segment = state.findCached(chunk.segment());
        if (segment != null) {
            sealListener.accept(segment);
        }
    }

    /** Closes all writers without sealing their chunks. */
    void onPartitionLost() {
        share.close();
        openPipelines.forEach(pipeline -> {
            if (pipeline.chunk != null) {
                pipeline.chunk.writer.close();
            }
        });
        openPipelines.clear();
    }
}
