/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Event;
import io.headrace.client.Position.SegmentPosition;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;

/** Reads a {@link SimulatedStream}, interleaving the segments at random. */
final class SimulatedSource implements SegmentSource<ByteBuffer> {

    private static final class Cursor {
        final SimulatedStream.Segment segment;
        final Runnable onFinished;
        long offset;
        boolean isPaused;
        boolean isStopped;

        Cursor(SimulatedStream.Segment segment, long offset, Runnable onFinished) {
            this.segment = segment;
            this.offset = offset;
            this.onFinished = onFinished;
        }

        boolean isAtTail() {
            return offset < 0 || offset == (long) segment.events.size() * SimulatedStream.EVENT_BYTES;
        }

        boolean isReadable() {
            return !isStopped && !isPaused && !isAtTail();
        }
    }

    int emittedEvents;

    private final SimulatedStream stream;
    private final Random random;
    private final Runnable onOpened;
    private final Map<String, Cursor> cursors = new LinkedHashMap<>();

    SimulatedSource(SimulatedStream stream, Random random, Runnable onOpened) {
        this.onOpened = onOpened;
        this.stream = stream;
        this.random = random;
    }

    private Cursor cursor(String segment) {
        return Objects.requireNonNull(cursors.get(segment), segment);
    }

    @Override
    public void open(String segment, SegmentPosition position, long endOffset, Runnable onFinished) {
        cursors.put(segment, new Cursor(stream.segment(segment), position.offset(), onFinished));
        onOpened.run();
        detectEnds();
    }

    /** Finishes the sealed segments that have been read to their end. */
    void detectEnds() {
        for (Cursor cursor : List.copyOf(cursors.values())) {
            if (!cursor.isStopped && cursor.segment.isSealed && cursor.isAtTail()) {
                cursor.offset = SegmentPosition.FINISHED;
                cursor.isStopped = true;
                cursor.onFinished.run();
            }
        }
    }

    @Override
    public long offset(String segment) {
        return cursor(segment).offset;
    }

    @Override
    public void setPaused(String segment, boolean paused) {
        cursor(segment).isPaused = paused;
    }

    @Override
    public void stop(String segment) {
        cursor(segment).isStopped = true;
    }

    @Override
    public void close(String segment) {
        Objects.requireNonNull(cursors.remove(segment));
    }

    @Override
    public boolean hasNext() {
        return cursors.values().stream().anyMatch(Cursor::isReadable);
    }

    @Override
    public void emitNext(Consumer<Event<ByteBuffer>> emitter) {
        List<Cursor> readable =
                cursors.values().stream().filter(Cursor::isReadable).toList();
        Cursor cursor = readable.get(random.nextInt(readable.size()));
        Event<ByteBuffer> event = cursor.segment.events.get((int) (cursor.offset / SimulatedStream.EVENT_BYTES));
        cursor.offset += SimulatedStream.EVENT_BYTES;
        emittedEvents++;
        emitter.accept(event);
        detectEnds();
    }
}
