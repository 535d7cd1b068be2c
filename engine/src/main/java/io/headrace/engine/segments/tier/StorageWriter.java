/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Extents;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentsState;
import io.headrace.engine.segments.tier.Pipeline.Moment;
import io.headrace.engine.segments.tier.Pipeline.Step;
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
 * gathers consecutive extents, reloads evicted frames, and passes the data to {@link OpenChunks} as a single write.
 *
 * <p>If the storage supports reading unsealed chunks, each segment keeps one chunk open. At the open chunk limit, small
 * flushes are written as complete chunks instead. This saves one sync compared to opening a chunk that would soon be
 * sealed to stay within the limit.
 */
final class StorageWriter implements OpenChunks.Caller {
    /** At the open chunk limit, a segment needs more unflushed data than this to open a chunk. */
    private static final int MIN_OPEN_CHUNK_BYTES = 1 << 20;

    /** Maximum number of flushes started per turn. */
    private static final int FLUSHES_PER_TURN = 64;

    private final SegmentsState state;
    private final TierOptions options;
    private final TierLimits limits;
    private final Pipelines pipelines;
    private final ChunkAccess access;
    private final ByteBufAllocator allocator;
    private final CopyMemory copies;
    private final Gathering gathering;
    private final OpenChunks chunks;
    private final Backoff backoff = ChunkAccess.newBackoff();

    /** Pipelines with data to flush. */
    private final FlushQueue queue;

    /** Pipelines waiting for frames to be reloaded. */
    private final ReadBack readBack = new ReadBack();

    /** Pipelines with a batch ready to write. */
    private final Set<Pipeline> ready = new LinkedHashSet<>();

    /** Pipelines that were due in this turn but whose data is not committed yet. */
    private final List<Pipeline> uncommitted = new ArrayList<>();

    /** Total size of the batches waiting to be written, in bytes. */
    private long gathered;

    /** Number of pipelines with a storage call in flight. */
    private int inFlight;

    private long bytesInFlight;

    /** @param sealed called with the segment whenever one of its chunks is sealed */
    StorageWriter(
            SegmentsState state,
            TierOptions options,
            Pipelines pipelines,
            ChunkAccess access,
            ByteBufAllocator allocator,
            Recent recent,
            Consumer<Segment> sealed) {
        this.state = state;
        this.options = options;
        this.limits = options.limits();
        this.pipelines = pipelines;
        this.access = access;
        this.allocator = allocator;
        this.copies = new CopyMemory(allocator);
        this.gathering = new Gathering(allocator, copies::buffer);
        this.chunks = new OpenChunks(state, limits, access, recent, sealed, this);
        this.queue = new FlushQueue(options);
    }

    /** Schedules a flush after an append. */
    void appended(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        lookAfter(segment, true, turn);
    }

    /** Requeues a merge target, which may now contain older data. */
    void merged(Segment target, Turn<SegmentCommand, SegmentReply> turn) {
        Pipeline pipeline = target.pipeline();
        if (pipeline != null && pipeline.step == Step.QUEUED) {
            queue.remove(pipeline);
            queue.add(pipeline);
        }
        appended(target, turn);
    }

    /** Schedules a flush for a segment with unflushed data that was found by a scan. */
    void found(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        lookAfter(segment, false, turn);
    }

    private void lookAfter(Segment segment, boolean isAppended, Turn<SegmentCommand, SegmentReply> turn) {
        Pipeline pipeline = segment.pipeline();
        if (pipeline == null) {
            pipeline = pipelines.begin(segment, isAppended, moment(turn.now()));
            if (pipeline == null) {
                return;
            }
            queue.add(pipeline);
        } else if (pipeline.step == Step.RESTING) {
            pipeline.since = moment(turn.now());
            queue.add(pipeline);
        }
        queue.grown(pipeline, turn.reclaimBelow());
    }

    private Moment moment(long now) {
        return new Moment(now, state.appendedBytes());
    }

    /** Cancels flushing for a deleted or merged segment. */
    void ended(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        Pipeline pipeline = segment.pipeline();
        if (pipeline == null) {
            return;
        }
        pipelines.end(pipeline);
        pipeline.ended = true;
        switch (pipeline.step) {
            case RESTING -> {}
            case QUEUED -> queue.remove(pipeline);
            case READING -> readBack.remove(pipeline);
            case READY -> ready.remove(pipeline);
            case CALLING -> {
                // Cleanup continues when the storage call completes.
                return;
            }
        }
        drop(pipeline);
        chunks.seal(pipeline, turn);
    }

    /** Returns whether this owner may still write to the chunk. */
    boolean isOpen(long chunk) {
        return chunks.contains(chunk);
    }

    /** Returns whether the most recent storage calls failed. */
    boolean isFailing() {
        return backoff.isFailing();
    }

    /** Returns the arrival time of the oldest unflushed data in epoch milliseconds, or {@code now} if there is none. */
    long oldest(long now) {
        long oldest = queue.oldest(now);
        for (Collection<Pipeline> begun : List.of(ready, readBack.first())) {
            Iterator<Pipeline> first = begun.iterator();
            if (first.hasNext()) {
                oldest = Math.min(oldest, first.next().since.millis());
            }
        }
        return oldest;
    }

    void tick(Turn<SegmentCommand, SegmentReply> turn) {
        for (Pipeline idle = chunks.idle(turn.now()); idle != null; idle = chunks.idle(turn.now())) {
            chunks.seal(idle, turn);
            if (idle.step == Step.RESTING) {
                pipelines.end(idle);
            }
        }
        long unreadable = readBack.takeUnreadable(turn.now());
        if (unreadable > 0) {
            loaded(unreadable, turn);
        } else {
            start(turn);
        }
        copies.tick(turn.now());
    }

    /**
     * Resumes flushes after a frame read has succeeded or failed. Segments that still need an unreadable frame wait for
     * it again.
     */
    void loaded(long frame, Turn<SegmentCommand, SegmentReply> turn) {
        for (Pipeline pipeline : readBack.loaded(frame)) {
            flush(pipeline, turn);
        }
        start(turn);
    }

    void lost() {
        readBack.clear(this::drop);
        ready.forEach(this::drop);
        ready.clear();
        copies.release();
        chunks.lost();
    }

    /** Starts flushes and writes up to the concurrency limits. */
    private void start(Turn<SegmentCommand, SegmentReply> turn) {
        int limit = backoff.isFailing() ? 1 : limits.inFlight();
        int begun = 0;
        Moment now = moment(turn.now());
        while (inFlight < limit && bytesInFlight < limits.bytesInFlight() && !backoff.isResting(turn.now())) {
            if (ready.isEmpty() && !hasRoom()) {
                // No memory is left to extend these batches, so write them as they are.
                readBack.takeGathered().forEach(this::ready);
            }
            Iterator<Pipeline> first = ready.iterator();
            if (first.hasNext()) {
                Pipeline pipeline = first.next();
                first.remove();
                write(pipeline);
                continue;
            }
            Pipeline next =
                    begun++ < FLUSHES_PER_TURN && hasRoom() ? queue.next(now, isPressed(), turn.reclaimBelow()) : null;
            if (next == null) {
                break;
            }
            next.begun = now;
            next.begunLength = next.segment.length();
            if (!isPressed() && queue.mayStay(next, turn.reclaimBelow()) && isOldestMissing(next, turn)) {
                flushNew(next, turn);
            } else {
                next.ahead = goesAhead(next, turn);
                flush(next, turn);
            }
        }
        if (hasRoom()) {
            readBack.readNext(turn);
        }
        uncommitted.forEach(queue::goOn);
        uncommitted.clear();
    }

    /**
     * Returns whether to flush regardless of age, because the backlog is large or because segments with older data may
     * be waiting for a pipeline.
     */
    private boolean isPressed() {
        long waiting = options.staysInLog() ? state.countedPieces() : state.countedLogBytes();
        return waiting >= options.pressureBytes() || pipelines.areShort();
    }

    /** Returns whether the memory limit allows gathering more data. */
    private boolean hasRoom() {
        return gathered + bytesInFlight < limits.bytesInFlight();
    }

    /**
     * Flushes only new, in-memory data. Older data stays in the log, since it may be deleted before its space is
     * needed.
     */
    private void flushNew(Pipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        Extents extents = pipeline.segment.extents();
        int from = extents == null ? 0 : newer(pipeline, extents);
        pipeline.lead = 0;
        pipeline.ahead = extents != null && from < extents.count() && missing(extents, from, turn) == 0;
        if (pipeline.ahead) {
            flush(pipeline, turn);
        } else {
            pipeline.aheadFrom = pipeline.segment.length();
            queue.add(pipeline);
        }
    }

    /** Returns whether the segment's oldest unflushed data has been evicted from memory. */
    private static boolean isOldestMissing(Pipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        Extents extents = pipeline.segment.extents();
        return extents != null && missing(extents, extents.firstInLog(), turn) > 0;
    }

    /**
     * Returns whether the next flush should write in-memory data before older, evicted data. The two kinds of flush
     * alternate so that both make progress. Otherwise, under sustained load, all data would be evicted before it is
     * flushed.
     */
    private boolean goesAhead(Pipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        Segment segment = pipeline.segment;
        Extents extents = segment.extents();
        if (extents == null || missing(extents, extents.firstInLog(), turn) == 0) {
            return false;
        }
        int from = newer(pipeline, extents);
        if (pipeline.aheadFrom == 0 || missing(extents, from, turn) > 0) {
            pipeline.aheadFrom = segment.length();
            return false;
        }
        return pipeline.lead <= 0 && segment.length() - pipeline.aheadFrom >= options.flushBytes();
    }

    /** Returns the index of the extent at which an out-of-order flush starts. */
    private static int newer(Pipeline pipeline, Extents extents) {
        return pipeline.aheadFrom >= pipeline.segment.length()
                ? extents.count()
                : extents.firstInLog(extents.indexOf(pipeline.aheadFrom));
    }

    /** Gathers a segment's next extents, or starts opening a chunk or reloading a frame if that is required first. */
    private void flush(Pipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        Segment segment = pipeline.segment;
        Extents extents = segment.extents();
        int oldest = extents == null ? 0 : extents.firstInLog();
        if (extents == null || oldest == extents.count()) {
            drop(pipeline);
            rest(pipeline);
            return;
        }
        int newer = pipeline.ahead ? newer(pipeline, extents) : extents.count();
        int first = newer < extents.count() ? newer : oldest;
        chunks.sealUnusable(pipeline, turn);
        if (pipeline.chunk == null && pipeline.batch == null && isToBeOpened(segment, turn.now())) {
            call(pipeline);
            chunks.open(pipeline);
            return;
        }
        Batch batch = batch(pipeline, extents.offset(first));
        int begin = batch.to() < segment.length() ? extents.indexOf(batch.to()) : extents.count();
        long limit = Math.min(limits.batchBytes(), chunks.room(pipeline));
        int end = batch.add(segment, extents, begin, limit, gathering, turn);
        long missing = missing(extents, end, turn);
        if (batch.size() > 0) {
            pipeline.batch = batch;
            gathered += batch.size();
        }
        if (missing > 0
                && !(pipeline.ahead && batch.size() > 0)
                && batch.size() < Math.min(ReadBack.WANTED_BYTES, limit)) {
            readBack.add(pipeline, missing);
        } else if (batch.size() > 0) {
            if (missing > 0 && inFlight == 0) {
                // Overlap the next read with this write.
                readBack.readAhead(missing, turn);
            }
            ready(pipeline);
        } else {
            queue.add(pipeline);
            uncommitted.add(pipeline);
        }
    }

    /** Returns whether to open a chunk for the segment's next flush instead of writing a complete chunk. */
    private boolean isToBeOpened(Segment segment, long now) {
        return access.readableBeforeSeal()
                && !chunks.isShortOfSpace(now)
                && !chunks.isOverfull()
                && !(chunks.isCrowded() && segment.logBytes() <= MIN_OPEN_CHUNK_BYTES);
    }

    /** Returns the pending batch if its data is still needed, or a new batch otherwise. */
    private Batch batch(Pipeline pipeline, long from) {
        Batch batch = take(pipeline);
        if (batch != null && from < batch.to()) {
            return batch;
        }
        if (batch != null) {
            batch.release();
        }
        return new Batch(allocator, from);
    }

    private @Nullable Batch take(Pipeline pipeline) {
        Batch batch = pipeline.batch;
        if (batch != null) {
            pipeline.batch = null;
            gathered -= batch.size();
        }
        return batch;
    }

    private void drop(Pipeline pipeline) {
        Batch batch = take(pipeline);
        if (batch != null) {
            batch.release();
        }
    }

    /** Returns the frame to reload for an extent, or 0 if it is in memory or the extent cannot be flushed now. */
    private static long missing(Extents extents, int index, Turn<SegmentCommand, SegmentReply> turn) {
        if (index == extents.count() || extents.isInChunk(index)) {
            return 0;
        }
        long frame = extents.frame(index);
        return frame <= turn.committedFrame() && turn.frame(frame) == null ? frame : 0;
    }

    private void ready(Pipeline pipeline) {
        pipeline.step = Step.READY;
        ready.add(pipeline);
    }

    private void write(Pipeline pipeline) {
        Batch batch = take(pipeline);
        if (batch == null) {
            throw new IllegalStateException("no batch to write for segment " + pipeline.segment.name());
        }
        pipeline.writing = batch.size();
        if (pipeline.ahead) {
            pipeline.aheadFrom = batch.to();
            pipeline.lead += batch.size();
        } else {
            pipeline.lead = Math.max(0, pipeline.lead - batch.size());
        }
        call(pipeline);
        chunks.write(pipeline, batch.from(), batch.take());
    }

    private void call(Pipeline pipeline) {
        pipeline.step = Step.CALLING;
        inFlight++;
        bytesInFlight += pipeline.writing;
    }

    private void answered(Pipeline pipeline) {
        inFlight--;
        bytesInFlight -= pipeline.writing;
        pipeline.writing = 0;
    }

    @Override
    public void opened(Pipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        answered(pipeline);
        backoff.succeeded();
        if (!pipeline.ended) {
            flush(pipeline, turn);
        }
        start(turn);
    }

    @Override
    public void written(Pipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        answered(pipeline);
        backoff.succeeded();
        if (pipeline.ended) {
            chunks.seal(pipeline, turn);
        } else if (pipeline.segment.logBytes() == 0) {
            rest(pipeline);
        } else {
            queue.add(pipeline);
            boolean isOldLeft = isOldLeft(pipeline);
            if (!isOldLeft) {
                pipeline.since = pipeline.begun;
            }
            if (isOldLeft && !queue.mayStay(pipeline, turn.reclaimBelow())) {
                queue.goOn(pipeline);
            } else {
                queue.grown(pipeline, turn.reclaimBelow());
            }
        }
        start(turn);
    }

    /** Returns whether data appended before the flush started is still unflushed. */
    private static boolean isOldLeft(Pipeline pipeline) {
        Extents extents = pipeline.segment.extents();
        int first = extents == null ? 0 : extents.firstInLog();
        return extents != null && first < extents.count() && extents.offset(first) < pipeline.begunLength;
    }

    @Override
    public void failed(Pipeline pipeline, Turn<SegmentCommand, SegmentReply> turn) {
        answered(pipeline);
        backoff.failed(turn.now());
        if (!pipeline.ended) {
            queue.add(pipeline);
        }
    }

    /** Marks a pipeline as idle, and releases it unless it has an open chunk. */
    private void rest(Pipeline pipeline) {
        pipeline.step = Step.RESTING;
        if (pipeline.chunk == null) {
            pipelines.end(pipeline);
        }
    }
}
