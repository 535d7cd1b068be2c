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

/** One segment of {@link Lanes}: the data that was fetched, and how far it was emitted. On the loop. */
public final class Lane<T> implements SegmentFetcher.Sink {
    private final Lanes<T> lanes;
    private final Place begin;
    private final long endOffset;
    private final Consumer<Lane<T>> whenFinished;

    private final EventFrameBuffer frames;

    /** Offset of the next event; {@link Place#FINISHED} after the end of the segment. */
    private long offset;

    private SegmentFetcher fetcher;
    private boolean fetcherEnded;
    private boolean ended;
    private boolean isDataDeleted;
    private boolean isReady;
    private boolean isPaused;

    /**
     * Set if the data to be read next has been deleted. Takes effect when everything that was read before has been
     * emitted.
     */
    private @Nullable TruncatedException truncated;

    /** Set if the data to be read next is damaged. Takes effect like {@link #truncated}. */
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

    /** Offset of the next event; {@link Place#FINISHED} after the end of the segment. */
    public long offset() {
        return offset;
    }

    public Place place() {
        return new Place(offset, begin.range());
    }

    /** The first offset that was not fetched: of a finished lane, where it has ended. */
    long fetchedTo() {
        return fetcher.offset();
    }

    /** Begins, or finds that there is nothing to read. */
    void begin() {
        if (offset < 0 || offset >= endOffset) {
            finish();
        } else {
            lanes.needsFetch(this);
        }
    }

    /** Stops emitting. */
    void end() {
        ended = true;
        fetcher.end();
        drop();
    }

    private void drop() {
        frames.clear();
        lanes.release(this);
    }

    /** What the event that was begun still lacks. */
    int missingBytes() {
        return (int) Math.max(0, (long) EventFrames.HEADER_BYTES + frames.begunBytes() - frames.heldBytes());
    }

    /**
     * Whether the subscription has failed because data was deleted before it was read. Then nothing before {@link #offset}
     * is left.
     */
    public boolean isDataDeleted() {
        return isDataDeleted;
    }

    /** What is fetched meanwhile is kept. */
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

    /** Emits an event if there is one; says whether there may be another. */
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

    /** Emits the next event, of which only a part was fetched, without its value, and continues after it. */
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

    /** There is no complete event. */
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
            lanes.fail(new ProtocolException(segment() + " ends in the middle of an event"));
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
                segment() + " was truncated before it was read at " + fetcher.offset(), startOffset);
        onNoMore();
    }

    /** Goes on even without demand: the end of a segment may be reported at any time. */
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
