/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.ClosedException;
import io.headrace.client.HeadraceException;
import io.headrace.client.OverloadedException;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.UnavailableException;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.Errors;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.loop.Loop;
import io.reactivex.rxjava3.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Routes a stream's events to its segments. Events may be offered from any thread; all other work runs on the event
 * loop.
 *
 * <p>When a segment is sealed, its successors inherit its key range, and its unacknowledged events are resent to them
 * in their original order, ahead of newer events. A merged segment inherits each predecessor's range as soon as that
 * predecessor is found to be sealed. This is safe because the ranges are disjoint.
 */
public final class StreamWriter implements SegmentWriter.Owner {
    private static final int MAX_EVENTS_PER_TURN = 4096;

    private final Resources resources;
    private final Loop loop;
    private final StreamName stream;
    private final WriteTarget target;
    private final WriterOptions options;

    private final Inbox offered = new Inbox();
    private final AtomicLong heldBytes = new AtomicLong();

    /** Null until the segments have been fetched. */
    private @Nullable KeyRoutes<SegmentWriter> keySpace;

    private @Nullable Future<KeyRoutes<SegmentWriter>> asking;

    private boolean started;
    private final Deque<PendingEvent> withoutSegment = new ArrayDeque<>();
    private final Map<Long, SegmentWriter> writers = new HashMap<>();

    /** Writers that received events in this turn. */
    private final Set<SegmentWriter> touched = new LinkedHashSet<>();

    /** The error with which new events are rejected, or null while the writer is open. */
    private @Nullable HeadraceException end;

    /** The error that failed pending events, or null if no events have failed. */
    private @Nullable HeadraceException failure;

    private Loop.@Nullable Cancellable watch;

    /** Registered while events may be in flight. */
    private Loop.@Nullable Cancellable ending;

    private final List<Promise<Void>> whenDrained = new ArrayList<>();

    /** Creates a non-transactional event writer. */
    public StreamWriter(Resources resources, StreamName stream, WriterOptions options) {
        this(resources, stream, WriteTarget.stream(resources, stream), options);
    }

    /** Creates a byte stream writer. */
    public static StreamWriter ofBytes(Resources resources, StreamName stream, WriterOptions options) {
        return new StreamWriter(resources, stream, WriteTarget.bytes(resources, stream), options);
    }

    StreamWriter(Resources resources, StreamName stream, WriteTarget target, WriterOptions options) {
        this.resources = resources;
        this.loop = resources.loop();
        this.stream = stream;
        this.target = target;
        this.options = options;
    }

    /** Accepts an event, or fails it if it would exceed the in-flight limit. */
    public void offer(PendingEvent event) {
        OverloadedException refusal = refusal(event.heldBytes());
        if (refusal == null) {
            offerUnchecked(event);
        } else {
            event.failed(refusal);
        }
    }

    /** Returns an exception if {@code bytes} additional bytes would exceed the in-flight limit, otherwise null. */
    public @Nullable OverloadedException refusal(long bytes) {
        long held = heldBytes.get();
        return held == 0 || held + bytes <= options.maxBytesInFlight()
                ? null
                : new OverloadedException("in-flight limit of " + options.maxBytesInFlight() + " bytes for stream "
                        + stream + " would be exceeded: " + held + " bytes already in flight");
    }

    /**
     * Accepts an event without checking the in-flight limit. The caller must have applied backpressure or checked the
     * limit.
     */
    public void offerUnchecked(PendingEvent event) {
        heldBytes.addAndGet(event.heldBytes());
        if (offered.offer(event) && !loop.execute(this::drain)) {
            refuseNew();
        }
    }

    /** Fails newly offered events after the event loop has closed. May be called from any thread. */
    private void refuseNew() {
        for (PendingEvent event = offered.takeNew(); event != null; ) {
            PendingEvent next = event.unlink();
            heldBytes.addAndGet(-event.heldBytes());
            event.failed(Loop.closed());
            event = next;
        }
    }

    long maxBytes() {
        return options.maxBytesInFlight();
    }

    /**
     * Closes the writer to new events. Completes when all earlier events are durable, and fails if any of them failed.
     */
    public Completable close() {
        return loop.completable(() -> {
            boolean isAll;
            do {
                isAll = drain();
            } while (!isAll);
            if (failure != null) {
                return Future.failedFuture(failure);
            }
            if (end == null) {
                end = new ClosedException("writer for stream " + stream + " is closed");
            }
            Promise<Void> drained = Promise.promise();
            whenDrained.add(drained);
            checkDrained();
            return drained.future();
        });
    }

    /** Discards all pending events. */
    void discard() {
        loop.execute(() -> fail(target.ended()));
    }

    /** Reports a timestamp to the controller; see {@link io.headrace.client.EventWriter#noteTime}. */
    public Completable noteTime(long millis) {
        return loop.completable(() -> segments().compose(space -> {
            Map<Long, Long> position = new HashMap<>();
            space.values().forEach(writer -> position.put(writer.segmentId(), writer.writeOffset()));
            return resources.streams().noteTime(stream, options.name(), millis, position);
        }));
    }

    private Future<KeyRoutes<SegmentWriter>> segments() {
        KeyRoutes<SegmentWriter> known = keySpace;
        if (known != null) {
            return Future.succeededFuture(known);
        }
        Future<KeyRoutes<SegmentWriter>> asked = asking;
        if (asked == null || asked.isComplete()) {
            asked = target.segments().map(this::begin);
            asking = asked;
        }
        return asked;
    }

    /** Builds the routing table from the current segments and routes the waiting events first. */
    private KeyRoutes<SegmentWriter> begin(List<StreamSegment> current) {
        if (current.isEmpty()) {
            throw target.ended();
        }
        KeyRoutes<SegmentWriter> space = KeyRoutes.of(current, segment -> writer(segment.id()));
        keySpace = space;
        withoutSegment.forEach(this::route);
        withoutSegment.clear();
        pumpTouched();
        return space;
    }

    /**
     * Routes offered events, up to a per-turn limit that keeps the event loop responsive. Returns false if the limit
     * was reached.
     */
    private boolean drain() {
        long now = System.nanoTime();
        int taken = 0;
        for (PendingEvent event = offered.poll(); event != null; event = offered.poll()) {
            event.accepted(now);
            HeadraceException ended = end;
            if (ended != null) {
                heldBytes.addAndGet(-event.heldBytes());
                event.failed(ended);
            } else {
                route(event);
            }
            if (++taken == MAX_EVENTS_PER_TURN) {
                break;
            }
        }
        if (offered.hasRest() && !loop.execute(this::drain)) {
            drain(); // the loop is closed, so drain synchronously
        }
        pumpTouched();
        armWatch();
        return taken < MAX_EVENTS_PER_TURN;
    }

    private void route(PendingEvent event) {
        KeyRoutes<SegmentWriter> space = keySpace;
        if (space == null) {
            withoutSegment.add(event);
            start();
        } else {
            SegmentWriter writer = space.at(event.position());
            writer.add(event);
            touched.add(writer);
        }
    }

    private void start() {
        if (started) {
            return;
        }
        started = true;
        segments().onFailure(cause -> fail(Errors.of(cause)));
    }

    private SegmentWriter writer(long segmentId) {
        return writers.computeIfAbsent(
                segmentId, id -> new SegmentWriter(resources, id, target.nameOf(id), UUID.randomUUID(), this));
    }

    private void pumpTouched() {
        touched.forEach(SegmentWriter::pump);
        touched.clear();
    }

    @Override
    public void onSealed(SegmentWriter sealed) {
        target.successors(sealed.segmentId())
                .onComplete(successors -> replace(sealed, successors), cause -> fail(Errors.of(cause)));
    }

    private void replace(SegmentWriter sealed, List<StreamSegment> successors) {
        KeyRoutes<SegmentWriter> space = keySpace;
        if (space == null || writers.remove(sealed.segmentId()) == null) {
            return; // this writer has already failed
        }
        if (successors.isEmpty() || sealed.isInDoubt()) {
            writers.put(sealed.segmentId(), sealed);
            fail(
                    successors.isEmpty()
                            ? target.ended()
                            : new UnavailableException("cannot determine whether events were stored in stream " + stream
                                    + ": the response was lost and the segment has since been deleted"));
            return;
        }
        space.replace(sealed, successors, segment -> writer(segment.id()));
        sealed.takeAll().forEach(this::route);
        pumpTouched();
    }

    @Override
    public void onDurable(List<PendingEvent> events) {
        forget(events);
        events.forEach(PendingEvent::durable);
    }

    @Override
    public void onProgress() {
        checkDrained();
    }

    private void forget(List<PendingEvent> events) {
        long bytes = 0;
        for (PendingEvent event : events) {
            bytes += event.heldBytes();
        }
        heldBytes.addAndGet(-bytes);
    }

    private void checkDrained() {
        if (whenDrained.isEmpty()
                || !withoutSegment.isEmpty()
                || writers.values().stream().anyMatch(o -> !o.isIdle())) {
            return;
        }
        writers.values().forEach(SegmentWriter::end);
        List<Promise<Void>> waiting = List.copyOf(whenDrained);
        whenDrained.clear();
        waiting.forEach(Promise::tryComplete);
    }

    /** Fails all pending and future events. */
    @Override
    public void fail(HeadraceException cause) {
        end = Errors.after(cause, "writer for stream " + stream);
        failure = cause;
        List<PendingEvent> lost = new ArrayList<>(withoutSegment);
        withoutSegment.clear();
        for (SegmentWriter writer : writers.values()) {
            writer.end();
            lost.addAll(writer.takeAll());
        }
        writers.clear();
        keySpace = null;
        forget(lost);
        lost.forEach(event -> event.failed(cause));
        List<Promise<Void>> waiting = List.copyOf(whenDrained);
        whenDrained.clear();
        waiting.forEach(promise -> promise.tryFail(cause));
    }

    /** Schedules the periodic timeout check while events are in flight. */
    private void armWatch() {
        if (watch == null && heldBytes.get() > 0) {
            if (ending == null) {
                ending = loop.whenEnding(() -> fail(Loop.closed()));
            }
            watch = loop.after(options.deadline().dividedBy(8), this::watch);
        }
    }

    private void watch() {
        watch = null;
        long oldest = writers.values().stream()
                .mapToLong(SegmentWriter::oldestNanos)
                .reduce(System.nanoTime(), (a, b) -> a - b < 0 ? a : b);
        PendingEvent waiting = withoutSegment.peek();
        if (waiting != null && waiting.acceptedNanos() - oldest < 0) {
            oldest = waiting.acceptedNanos();
        }
        Duration age = Duration.ofNanos(System.nanoTime() - oldest);
        if (age.compareTo(options.deadline()) > 0) {
            fail(new UnavailableException(
                    "write to stream " + stream + " was not acknowledged within " + options.deadline()));
        }
        armWatch();
        if (watch == null && ending != null) {
            ending.cancel();
            ending = null;
            // Release the connections, since a retired connection cannot close while it is in use.
            writers.values().forEach(SegmentWriter::disconnect);
        }
    }
}
