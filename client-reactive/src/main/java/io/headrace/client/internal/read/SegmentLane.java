/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.DamagedDataException;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.ProtocolException;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamRecord;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.ClientErrors;
import io.headrace.codecs.record.RecordTrailer;
import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The read state of one segment in a {@link LaneScheduler}: its buffered data and emitted offset. Confined to the event loop.
 */
public final class SegmentLane<T> implements SegmentFetcher.Sink {
    private final LaneScheduler<T> scheduler;
    private final SegmentPosition startPosition;
    private final long endOffset;
    private final @Nullable LineageMonitor monitor;
    private final Consumer<SegmentLane<T>> onFinished;

    private final EventFrameBuffer frames;

    /** The offset of the next event, or {@link SegmentPosition#FINISHED} at the end of the segment. */
    private long offset;

    private SegmentFetcher fetcher;
    private boolean fetcherEnded;
    private boolean isStopped;

    /** The offset of the first deleted event, or -1 if the lane has met no deleted data. */
    private long deletedOffset = -1;

    private boolean isReady;
    private boolean isPaused;

    /** Null until an event ends like a record; see {@link EventDecoder}. */
    private @Nullable StreamFormat format;

    private boolean isAwaitingFormat;

    /** Set if the next data to fetch has been deleted. Handled after all buffered events have been emitted. */
    private @Nullable TruncatedException truncated;

    /** Set if the next data to fetch is in a damaged range. Deferred like {@link #truncated}. */
    private @Nullable DamagedDataException damaged;

    SegmentLane(
            LaneScheduler<T> scheduler,
            String segment,
            SegmentPosition startPosition,
            long endOffset,
            @Nullable LineageMonitor monitor,
            Consumer<SegmentLane<T>> onFinished) {
        this.scheduler = scheduler;
        this.startPosition = startPosition;
        this.endOffset = endOffset;
        this.monitor = monitor;
        this.onFinished = onFinished;
        this.offset = startPosition.offset();
        this.frames = new EventFrameBuffer(scheduler.options().maxEventBytes());
        this.fetcher =
                new SegmentFetcher(scheduler.resources(), segment, startPosition.offset(), endOffset, monitor, this);
    }

    public String segment() {
        return fetcher.segment();
    }

    /** Returns the offset of the next event, or {@link SegmentPosition#FINISHED} at the end of the segment. */
    public long offset() {
        return offset;
    }

    public SegmentPosition position() {
        return new SegmentPosition(offset, startPosition.range());
    }

    /** Returns the next offset to fetch. For a finished lane, this is the end offset. */
    long fetchOffset() {
        return fetcher.offset();
    }

    /** Like {@link #fetchOffset}, but {@link SegmentPosition#FINISHED} once the lane has seen that the segment is sealed. */
    long fetchPosition() {
        return fetcherEnded && fetcher.offset() < endOffset ? SegmentPosition.FINISHED : fetcher.offset();
    }

    Duration connectionAge() {
        return fetcher.connectionAge();
    }

    /** Starts reading, or finishes immediately if the range is empty. */
    void start() {
        if (offset < 0 || offset >= endOffset) {
            finish();
        } else {
            scheduler.requestFetch(this);
        }
    }

    /** Stops emitting and discards buffered data. */
    void stop() {
        isStopped = true;
        fetcher.close();
        discardBuffered();
    }

    private void discardBuffered() {
        frames.clear();
        scheduler.release(this);
    }

    /** Returns the number of bytes needed to complete the partial event. */
    int missingBytes() {
        return (int) Math.max(0, (long) EventFrames.HEADER_BYTES + frames.partialEventSize() - frames.bufferedBytes());
    }

    /**
     * Returns whether the subscription failed because unread data was deleted. If so, no data remains before
     * {@link #offset}.
     */
    public boolean isDataDeleted() {
        return deletedOffset >= 0;
    }

    /** Returns the offset at which reading failed, if {@link #isDataDeleted}. */
    public long deletedOffset() {
        return deletedOffset;
    }

    /** Pauses the lane. Data that arrives while it is paused is buffered. */
    void pause() {
        isPaused = true;
    }

    void resume() {
        if (!isPaused) {
            return;
        }
        isPaused = false;
        if (isReady && !isAwaitingFormat) {
            scheduler.markReady(this);
        } else {
            scheduler.requestFetch(this);
        }
    }

    boolean isPaused() {
        return isPaused;
    }

    boolean isStopped() {
        return isStopped;
    }

    void read(int bytes) {
        if (!isStopped) {
            fetcher.read(bytes);
        }
    }

    /** Emits the next event, if available. Returns whether more events may be buffered. */
    boolean emitNext(Consumer<Event<T>> emitter) {
        ByteBuf payload = isStopped ? null : nextPayload();
        if (payload != null) {
            ByteBuffer bytes = payload.nioBuffer();
            if (format == null && RecordTrailer.hasMagic(bytes)) {
                frames.unread(payload);
                lookUpFormat();
                return false;
            }
            Event<T> event = event(bytes);
            scheduler.release(this);
            if (mayRead() && frames.bufferedBytes() < scheduler.lowWaterMarkBytes()) {
                scheduler.requestFetch(this);
            }
            emitter.accept(event);
            if (frames.bufferedBytes() > 0) {
                return true;
            }
        }
        isReady = false;
        if (mayRead() && frames.partialEventSize() > scheduler.options().maxValueBytes()) {
            skip(emitter);
        } else {
            onEmpty();
        }
        return false;
    }

    private @Nullable ByteBuf nextPayload() {
        try {
            return frames.next();
        } catch (ProtocolException e) {
            throw EventFrameBuffer.errorAt(segment(), offset, e.getMessage());
        }
    }

    private boolean mayRead() {
        return !fetcherEnded && truncated == null && damaged == null && !fetcher.isReading();
    }

    /** Emits the partially fetched event without its value and resumes reading after it. */
    private void skip(Consumer<Event<T>> emitter) {
        EventPointer pointer =
                new EventPointer(segment(), offset, EventFrames.HEADER_BYTES + frames.partialEventSize());
        offset += pointer.length();
        discardBuffered();
        fetcher.seek(offset);
        scheduler.requestFetch(this);
        emitter.accept(scheduler.createEvent(null, pointer, offset, history()));
    }

    private Event<T> event(ByteBuffer payload) {
        int length = EventFrames.HEADER_BYTES + payload.remaining();
        EventPointer pointer = new EventPointer(segment(), offset, length);
        if (format == StreamFormat.RECORDS) {
            StreamRecord<T> record = EventDecoder.record(scheduler.serializer(), pointer, payload);
            offset += length;
            return scheduler.createRecordEvent(record, pointer, offset, history());
        }
        T value = EventDecoder.value(scheduler.serializer(), pointer, payload);
        offset += length;
        return scheduler.createEvent(value, pointer, offset, history());
    }

    private OptionalLong history() {
        return monitor == null ? OptionalLong.empty() : monitor.history();
    }

    /** Suspends the lane until the format is known. It stays marked as ready, so that new data does not schedule it. */
    private void lookUpFormat() {
        isAwaitingFormat = true;
        EventDecoder.formatOf(scheduler.resources(), segment()).onComplete(result -> {
            isAwaitingFormat = false;
            if (isStopped) {
                return;
            }
            if (result.succeeded()) {
                format = result.result();
                scheduler.markReady(this);
            } else if (result.cause() instanceof NotFoundException) {
                // Without its format, the buffered data of a deleted stream cannot be decoded.
                isReady = false;
                fetcher.close();
                discardBuffered();
                onTruncated(-1);
            } else {
                scheduler.fail(ClientErrors.of(result.cause()));
            }
        });
    }

    /** Called when no complete event is buffered. */
    private void onEmpty() {
        if (isStopped || scheduler.isDone()) {
            return;
        }
        TruncatedException truncation = truncated;
        if (truncation != null) {
            onEmptyAndTruncated(truncation);
        } else if (damaged != null) {
            onEmptyAndDamaged(damaged);
        } else if (!fetcherEnded) {
            scheduler.requestRemainder(this, frames.partialEventSize());
        } else if (frames.bufferedBytes() > 0) {
            scheduler.fail(EventFrameBuffer.errorAt(segment(), offset, "the data ends in the middle of an event"));
        } else {
            finish();
        }
    }

    private void onEmptyAndTruncated(TruncatedException truncation) {
        if (!scheduler.options().skipTruncated()) {
            deletedOffset = Math.max(0, offset);
            offset = truncation.startOffset() < 0 ? SegmentPosition.FINISHED : truncation.startOffset();
            scheduler.onDataDeleted(this, truncation);
            return;
        }
        truncated = null;
        discardBuffered();
        if (truncation.startOffset() < 0) {
            finish();
            return;
        }
        offset = truncation.startOffset();
        fetcher.seek(offset);
        scheduler.updatePosition(this);
        scheduler.requestFetch(this);
    }

    private void onEmptyAndDamaged(DamagedDataException damage) {
        if (damage.resumeOffset() < 0) {
            scheduler.fail(damage);
            return;
        }
        damaged = null;
        discardBuffered();
        offset = Math.min(damage.resumeOffset(), endOffset);
        fetcher = new SegmentFetcher(scheduler.resources(), segment(), offset, endOffset, monitor, this);
        scheduler.updatePosition(this);
        scheduler.requestFetch(this);
    }

    private void finish() {
        offset = offset >= endOffset ? endOffset : SegmentPosition.FINISHED;
        stop();
        onFinished.accept(this);
    }

    @Override
    public void onBytes(ByteBuf bytes) {
        frames.add(bytes);
        if (!isPaused) {
            scheduler.fetchAhead(this, bytes.readableBytes(), frames.bufferedBytes());
        }
        markReady();
    }

    @Override
    public void onEnd() {
        fetcherEnded = true;
        onEndOfInput();
    }

    @Override
    public void onTruncated(long startOffset) {
        String problem = startOffset < 0
                ? " was truncated and no longer exists, so any events after read offset " + fetcher.offset()
                        + " were missed"
                : " was truncated past read offset " + fetcher.offset();
        truncated = new TruncatedException("segment " + segment() + problem, startOffset);
        onEndOfInput();
    }

    /** Handles the end of input even without demand, since the end of a segment may be signaled at any time. */
    private void onEndOfInput() {
        if (frames.bufferedBytes() == 0) {
            onEmpty();
            scheduler.wake();
        } else {
            markReady();
        }
    }

    @Override
    public void onFailed(HeadraceException cause) {
        if (cause instanceof DamagedDataException damage) {
            damaged = damage;
            onEndOfInput();
        } else {
            scheduler.fail(cause);
        }
    }

    private void markReady() {
        if (!isReady) {
            isReady = true;
            scheduler.markReady(this);
        }
    }
}
