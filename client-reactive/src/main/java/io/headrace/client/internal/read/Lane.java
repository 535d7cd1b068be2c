/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.DamagedDataException;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceException;
import io.headrace.client.Position.Place;
import io.headrace.client.ProtocolException;
import io.headrace.client.TruncatedException;
import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The read state of one segment in a {@link Lanes}: its buffered data and emitted offset. Confined to the event loop.
 */
public final class Lane<T> implements SegmentFetcher.Sink {
    private final Lanes<T> lanes;
    private final Place begin;
    private final long endOffset;
    private final Consumer<Lane<T>> whenFinished;

    private final EventFrameBuffer frames;

    /** The offset of the next event, or {@link Place#FINISHED} at the end of the segment. */
    private long offset;

    private SegmentFetcher fetcher;
    private boolean fetcherEnded;
    private boolean ended;
    private boolean isDataDeleted;
    private boolean isReady;
    private boolean isPaused;

    /** Set if the next data to fetch has been deleted. Handled after all buffered events have been emitted. */
    private @Nullable TruncatedException truncated;

    /** Set if the next data to fetch is in a damaged range. Deferred like {@link #truncated}. */
    private @Nullable DamagedDataException damaged;

    Lane(Lanes<T> lanes, String segment, Place begin, long endOffset, Consumer<Lane<T>> whenFinished) {
        this.lanes = lanes;
        this.begin = begin;
        this.endOffset = endOffset;
        this.whenFinished = whenFinished;
        this.offset = begin.offset();
        this.frames = new EventFrameBuffer(lanes.options().maxEventBytes());
        this.fetcher = new SegmentFetcher(lanes.resources(), segment, begin.offset(), endOffset, this);
    }

    public String segment() {
        return fetcher.segment();
    }

    /** Returns the offset of the next event, or {@link Place#FINISHED} at the end of the segment. */
    public long offset() {
        return offset;
    }

    public Place place() {
        return new Place(offset, begin.range());
    }

    /** Returns the next offset to fetch. For a finished lane, this is the end offset. */
    long fetchedTo() {
        return fetcher.offset();
    }

    /** Starts reading, or finishes immediately if the range is empty. */
    void begin() {
        if (offset < 0 || offset >= endOffset) {
            finish();
        } else {
            lanes.needsFetch(this);
        }
    }

    /** Stops emitting and discards buffered data. */
    void end() {
        ended = true;
        fetcher.end();
        drop();
    }

    private void drop() {
        frames.clear();
        lanes.release(this);
    }

    /** Returns the number of bytes needed to complete the partial event. */
    int missingBytes() {
        return (int) Math.max(0, (long) EventFrames.HEADER_BYTES + frames.begunBytes() - frames.heldBytes());
    }

    /**
     * Returns whether the subscription failed because unread data was deleted. If so, no data remains before
     * {@link #offset}.
     */
    public boolean isDataDeleted() {
        return isDataDeleted;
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
        if (isReady) {
            lanes.ready(this);
        } else {
            lanes.needsFetch(this);
        }
    }

    boolean isPaused() {
        return isPaused;
    }

    boolean hasEnded() {
        return ended;
    }

    void read(int bytes) {
        if (!ended) {
            fetcher.read(bytes);
        }
    }

    /** Emits the next event, if available. Returns whether more events may be buffered. */
    boolean emitNext(Consumer<Event<T>> emitter) {
        ByteBuf payload = ended ? null : frames.next();
        if (payload != null) {
            Event<T> event = event(payload);
            lanes.release(this);
            if (mayRead() && frames.heldBytes() < lanes.lowWaterMarkBytes()) {
                lanes.needsFetch(this);
            }
            emitter.accept(event);
            if (frames.heldBytes() > 0) {
                return true;
            }
        }
        isReady = false;
        if (mayRead() && frames.begunBytes() > lanes.options().maxValueBytes()) {
            skip(emitter);
        } else {
            onEmpty();
        }
        return false;
    }

    private boolean mayRead() {
        return !fetcherEnded && truncated == null && damaged == null && !fetcher.isReading();
    }

    /** Emits the partially fetched event without its value and resumes reading after it. */
    private void skip(Consumer<Event<T>> emitter) {
        EventPointer pointer = new EventPointer(segment(), offset, EventFrames.HEADER_BYTES + frames.begunBytes());
        offset += pointer.length();
        drop();
        fetcher.seek(offset);
        lanes.needsFetch(this);
        emitter.accept(lanes.event(null, pointer, offset));
    }

    private Event<T> event(ByteBuf payload) {
        int length = EventFrames.sizeOf(payload);
        EventPointer pointer = new EventPointer(segment(), offset, length);
        T value = lanes.deserialize(payload);
        offset += length;
        return lanes.event(value, pointer, offset);
    }

    /** Called when no complete event is buffered. */
    private void onEmpty() {
        if (ended || lanes.areDone()) {
            return;
        }
        TruncatedException missing = truncated;
        if (missing != null) {
            onEmptyAndTruncated(missing);
        } else if (damaged != null) {
            onEmptyAndDamaged(damaged);
        } else if (!fetcherEnded) {
            lanes.needsRest(this, frames.begunBytes());
        } else if (frames.heldBytes() > 0) {
            lanes.fail(new ProtocolException("segment " + segment() + " ends in the middle of an event"));
        } else {
            finish();
        }
    }

    private void onEmptyAndTruncated(TruncatedException missing) {
        if (!lanes.options().skipTruncated()) {
            isDataDeleted = true;
            offset = missing.startOffset() < 0 ? Place.FINISHED : missing.startOffset();
            lanes.dataDeleted(this, missing);
            return;
        }
        truncated = null;
        drop();
        if (missing.startOffset() < 0) {
            finish();
            return;
        }
        offset = missing.startOffset();
        fetcher.seek(offset);
        lanes.moved(this);
        lanes.needsFetch(this);
    }

    private void onEmptyAndDamaged(DamagedDataException damage) {
        if (damage.resumeOffset() < 0) {
            lanes.fail(damage);
            return;
        }
        damaged = null;
        drop();
        offset = Math.min(damage.resumeOffset(), endOffset);
        fetcher = new SegmentFetcher(lanes.resources(), segment(), offset, endOffset, this);
        lanes.moved(this);
        lanes.needsFetch(this);
    }

    private void finish() {
        offset = offset >= endOffset ? endOffset : Place.FINISHED;
        end();
        whenFinished.accept(this);
    }

    @Override
    public void onBytes(ByteBuf bytes) {
        frames.add(bytes);
        becomeReady();
    }

    @Override
    public void onEnd() {
        fetcherEnded = true;
        onNoMore();
    }

    @Override
    public void onTruncated(long startOffset) {
        truncated = new TruncatedException(
                "segment " + segment() + " was truncated past read offset " + fetcher.offset(), startOffset);
        onNoMore();
    }

    /** Handles the end of input even without demand, since the end of a segment may be signaled at any time. */
    private void onNoMore() {
        if (frames.heldBytes() == 0) {
            onEmpty();
            lanes.wake();
        } else {
            becomeReady();
        }
    }

    @Override
    public void onFailed(HeadraceException cause) {
        if (cause instanceof DamagedDataException damage) {
            damaged = damage;
            onNoMore();
        } else {
            lanes.fail(cause);
        }
    }

    private void becomeReady() {
        if (!isReady) {
            isReady = true;
            lanes.ready(this);
        }
    }
}
