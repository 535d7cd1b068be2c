/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.Extents;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsState;
import io.headrace.engine.segments.TierRecord;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.StorageException;
import io.netty.buffer.ByteBuf;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes data of segments into chunks, and logs its new place as soon as the storage has it.
 *
 * <p>A chunk has data of one segment, written by one owner. Either it stays open until it is large, idle, or one too many,
 * or it is created at once with all its data. After a failure the chunk is left as it is: only what has been logged of it
 * counts, and the data goes into another one.
 */
final class OpenChunks {
    /** A chunk that this owner writes to. */
    static final class OpenChunk {
        private final long number;
        private final ChunkWriter writer;

        /** When it was last written to. */
        private long used;

        /** Whether it has been logged that there is data in it. */
        private boolean recorded;

        private OpenChunk(long number, ChunkWriter writer, long now) {
            this.number = number;
            this.writer = writer;
            this.used = now;
        }
    }

    /** Is told, in a turn, how each call has ended. */
    interface Caller {
        void opened(Pipeline pipeline, Turn<SegmentCommand, SegmentReply> turn);

        void written(Pipeline pipeline, Turn<SegmentCommand, SegmentReply> turn);

        /** The call has failed, and none of its data counts. */
        void failed(Pipeline pipeline, Turn<SegmentCommand, SegmentReply> turn);
    }

    /**
     * Segments cannot choose smaller chunks than this: writing a file for every few events would be slower than the clients
     * that append them.
     */
    private static final int LEAST_BYTES = 1 << 20;

    /** Thousands of chunks may become idle together. Writes wait behind no more than this many of their seals. */
    private static final int SEALED_AT_ONCE = 16;

    /** For how many idle periods no chunk is kept open after the storage was full. */
    private static final int IDLE_PERIODS_AFTER_FULL = 10;

    private final SegmentsState state;
    private final TierLimits limits;
    private final ChunkAccess access;
    private final Recent recent;
    private final Consumer<Segment> sealed;
    private final Caller caller;

    /** Pipelines with an open chunk, the longest unused first. */
    private final Set<Pipeline> users = new LinkedHashSet<>();

    /** Numbers of open chunks, and of those that are being sealed. */
    private final Set<Long> numbers = new HashSet<>();

    /** Chunks for which the storage was asked to seal them, and has not answered. */
    private int sealing;

    /** Until when all chunks are written whole, in milliseconds since the Unix epoch. */
    private long wholeChunksUntil = Long.MIN_VALUE;

    /** @param sealed is told the segment each time that one of its chunks is sealed */
    OpenChunks(
            SegmentsState state,
            TierLimits limits,
            ChunkAccess access,
            Recent recent,
            Consumer<Segment> sealed,
            Caller caller) {
        this.state = state;
        this.limits = limits;
        this.access = access;
        this.recent = recent;
        this.sealed = sealed;
        this.caller = caller;
    }

    /** Whether this owner may still write to a chunk. */
    boolean contains(long chunk) {
        return numbers.contains(chunk);
    }

    /** Whether one more would be one too many. */
    boolean isCrowded() {
        return users.size() >= limits.openChunks();
    }

    /** Whether some have to be sealed before another one may be opened. */
    boolean isOverfull() {
        return users.size() > limits.openChunks();
    }

    /**
     * Whether the storage was full recently. An open chunk can reserve far more space than it holds (in HDFS a block per replica),
     * so open chunks are then sealed, and new data is written as whole chunks.
     */
    boolean isShortOfSpace(long now) {
        return now < wholeChunksUntil;
    }

    private void failed(Pipeline pipeline, StorageException failure, Turn<SegmentCommand, SegmentReply> turn) {
        if (failure.kind() == StorageException.Kind.FULL) {
            wholeChunksUntil = turn.now() + IDLE_PERIODS_AFTER_FULL * limits.idleMillis();
        }
        caller.failed(pipeline, turn);
    }

    /** Most bytes that the next write for a segment may add to its open chunk, or to a new one. */
    long room(Pipeline pipeline) {
        long own = pipeline.segment.rolloverBytes();
        long wanted = own > 0 ? Math.max(own, Math.min(LEAST_BYTES, limits.rolloverBytes())) : limits.rolloverBytes();
        long length = pipeline.chunk == null ? 0 : pipeline.chunk.writer.length();
        return Math.min(wanted, Extents.MAX_CHUNK_BYTES / 2) - length;
    }

    /** Opens a chunk for a segment that has none. */
    void open(Pipeline pipeline) {
        long number = access.nextNumber();
        access.create(
                number,
                (writer, turn) -> {
                    if (pipeline.ended) {
                        writer.close();
                        new TierRecord.ChunkGivenUp(number, access.epoch()).logTo(turn);
                    } else {
                        pipeline.chunk = new OpenChunk(number, writer, turn.now());
                        users.add(pipeline);
                        numbers.add(number);
                    }
                    caller.opened(pipeline, turn);
                },
                (failure, turn) -> {
                    giveUp(number, failure, turn);
                    failed(pipeline, failure, turn);
                });
    }

    /**
     * Writes data of a segment into its open chunk, or into a new chunk of its own if none is open.
     *
     * @param from where the data begins in the segment
     * @param data which the storage takes over and releases
     */
    void write(Pipeline pipeline, long from, ByteBuf data) {
        if (pipeline.chunk == null) {
            put(pipeline, from, data);
        } else {
            append(pipeline, pipeline.chunk, from, data);
        }
    }

    private void append(Pipeline pipeline, OpenChunk chunk, long from, ByteBuf data) {
        long to = from + data.readableBytes();
        int offset = (int) chunk.writer.length();
        access.write(
                chunk.writer,
                data,
                (length, turn) -> {
                    chunk.used = turn.now();
                    users.remove(pipeline);
                    users.add(pipeline);
                    boolean isNeeded = isUsable(chunk) && record(pipeline, from, to, chunk.number, offset, turn);
                    chunk.recorded |= isNeeded;
                    if (!isNeeded
                            || room(pipeline) <= 0
                            || (pipeline.segment.isSealed() && pipeline.segment.logBytes() == 0)) {
                        seal(pipeline, turn);
                    }
                    caller.written(pipeline, turn);
                },
                (failure, turn) -> {
                    users.remove(pipeline);
                    numbers.remove(chunk.number);
                    pipeline.chunk = null;
                    chunk.writer.close();
                    if (!chunk.recorded) {
                        giveUp(chunk.number, failure, turn);
                    }
                    failed(pipeline, failure, turn);
                });
    }

    private void put(Pipeline pipeline, long from, ByteBuf data) {
        long to = from + data.readableBytes();
        long number = access.nextNumber();
        access.put(
                number,
                data,
                (done, turn) -> {
                    if (record(pipeline, from, to, number, 0, turn)) {
                        new TierRecord.ChunkSealed(number).logTo(turn);
                        sealed.accept(pipeline.segment);
                    } else {
                        new TierRecord.ChunkGivenUp(number, access.epoch()).logTo(turn);
                    }
                    caller.written(pipeline, turn);
                },
                (failure, turn) -> {
                    giveUp(number, failure, turn);
                    failed(pipeline, failure, turn);
                });
    }

    /** Logs where bytes of a segment are now; false if it does not have them any more. */
    private boolean record(
            Pipeline pipeline, long from, long to, long chunk, int offset, Turn<SegmentCommand, SegmentReply> turn) {
        Segment segment = pipeline.segment;
        Extents extents = segment.extents();
        if (pipeline.ended || extents == null || extents.count() == 0) {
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

    /** Whether a chunk may get more data. Not if its segment has dropped all that was in it: then it is deleted. */
    private boolean isUsable(OpenChunk chunk) {
        return !chunk.recorded || state.chunks().growing(chunk.number) != null;
    }

    /** Has a chunk deleted that no record has named yet. */
    private void giveUp(long number, StorageException failure, Turn<SegmentCommand, SegmentReply> turn) {
        if (failure.kind() != StorageException.Kind.BAD_REQUEST) {
            new TierRecord.ChunkGivenUp(number, access.epoch()).logTo(turn);
        }
    }

    /** Ends a segment's open chunk if it may not get any more data. */
    void sealUnusable(Pipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        if (pipeline.chunk != null && !isUsable(pipeline.chunk)) {
            seal(pipeline, turn);
        }
    }

    /**
     * The pipeline whose chunk is the longest unused, if no write to it is in flight and it is idle, one too many, or space is
     * short; else null. Also null while enough chunks are being sealed.
     */
    @Nullable
    Pipeline idle(long now) {
        if (users.isEmpty() || sealing >= SEALED_AT_ONCE) {
            return null;
        }
        Pipeline eldest = users.iterator().next();
        boolean isWriting = eldest.step == Pipeline.Step.READY || eldest.step == Pipeline.Step.CALLING;
        boolean isWanted = eldest.chunk != null
                && eldest.chunk.used > now - limits.idleMillis()
                && !isOverfull()
                && !isShortOfSpace(now);
        return isWriting || isWanted ? null : eldest;
    }

    /** Ends the chunk that a segment has open, if it has one. */
    void seal(Pipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        OpenChunk chunk = pipeline.chunk;
        if (chunk == null) {
            return;
        }
        pipeline.chunk = null;
        users.remove(pipeline);
        if (state.chunks().growing(chunk.number) == null) {
            chunk.writer.close();
            numbers.remove(chunk.number);
            if (!chunk.recorded) {
                new TierRecord.ChunkGivenUp(chunk.number, access.epoch()).logTo(turn);
            }
            return;
        }
        sealing++;
        access.seal(
                chunk.writer,
                (length, later) -> {
                    sealing--;
                    numbers.remove(chunk.number);
                    sealed(chunk.number, later);
                },
                (failure, later) -> {
                    sealing--;
                    numbers.remove(chunk.number);
                    chunk.writer.close();
                });
    }

    private void sealed(long number, Turn<SegmentCommand, SegmentReply> turn) {
        Chunk chunk = state.chunks().growing(number);
        if (chunk == null) {
            return;
        }
        new TierRecord.ChunkSealed(number).logTo(turn);
        Segment segment = state.hot(chunk.segment());
        if (segment != null) {
            sealed.accept(segment);
        }
    }

    /** The partition is lost: closes all writers, and leaves the chunks as they are. */
    void lost() {
        users.forEach(pipeline -> {
            if (pipeline.chunk != null) {
                pipeline.chunk.writer.close();
            }
        });
        users.clear();
    }
}
