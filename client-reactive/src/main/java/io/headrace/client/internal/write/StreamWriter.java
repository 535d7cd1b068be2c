/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.ClosedException;
import io.headrace.client.HeadraceException;
import io.headrace.client.OverloadedException;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.UnavailableException;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.EventTracer;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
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
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Routes a stream's events to its segments. Events may be offered from any thread; all other work runs on the event
 * loop.
 *
 * <p>When a segment is sealed, its successors inherit its key range, and its unacknowledged events are resent to them
 * in their original order, ahead of newer events. A merged segment inherits each predecessor's range as soon as that
 * predecessor is found to be sealed. This is safe because the ranges are disjoint.
 *
 * <p>A recoverable writer survives transient failures. It fails its pending events but keeps its segment writers, whose
 * event numbers keep a delayed append from being stored after a later one.
 */
public final class StreamWriter implements SegmentWriter.Owner {
    private static final int MAX_EVENTS_PER_TURN = 4096;

    private final LoopResources resources;
    private final ClientLoop loop;
    private final StreamName stream;
    private final AtomicLong durableCount = new AtomicLong();
    private final WriteTarget target;
    private final WriterOptions options;
    private final boolean isRecoverable;
    private final WriterIdentity identity;
    private final @Nullable EventTracer tracer;

    private final PendingEventQueue offered = new PendingEventQueue();
    private final AtomicLong heldBytes = new AtomicLong();

    /** Null until the segments have been fetched. */
    private @Nullable KeyRangeMap<SegmentWriter> keySpace;

    private @Nullable Future<KeyRangeMap<SegmentWriter>> segmentLookup;

    /** The size of {@link #writers}, for other threads. */
    private volatile int segmentCount;

    private boolean started;
    private final Deque<PendingEvent> unrouted = new ArrayDeque<>();
    private final Map<Long, SegmentWriter> writers = new HashMap<>();

    /** Writers that received events in this turn. */
    private final Set<SegmentWriter> dirtyWriters = new LinkedHashSet<>();

    /** The error with which new events are rejected, or null while the writer is open. */
    private @Nullable HeadraceException terminalError;

    /** The error that failed pending events, or null if no events have failed. */
    private @Nullable HeadraceException failure;

    private ClientLoop.@Nullable Cancellable timeoutTimer;

    /** Registered while events may be in flight. */
    private ClientLoop.@Nullable Cancellable closeHook;

    private final List<Promise<Void>> drainWaiters = new ArrayList<>();

    /** Creates a non-transactional event writer. */
    public StreamWriter(LoopResources resources, StreamName stream, WriterOptions options) {
        this(resources, stream, options, new WriterIdentity());
    }

    /** Creates a non-transactional event writer that may continue the identity of a closed one. */
    public StreamWriter(LoopResources resources, StreamName stream, WriterOptions options, WriterIdentity identity) {
        this(
                resources,
                stream,
                new EventStreamTarget(resources, stream, options),
                options,
                !options.stopOnFailure(),
                identity);
    }

    /** Creates a byte stream writer. */
    public static StreamWriter ofBytes(LoopResources resources, StreamName stream, WriterOptions options) {
        return new StreamWriter(resources, stream, WriteTarget.bytes(resources, stream), options);
    }

    StreamWriter(LoopResources resources, StreamName stream, WriteTarget target, WriterOptions options) {
        this(resources, stream, target, options, false, new WriterIdentity());
    }

    private StreamWriter(
            LoopResources resources,
            StreamName stream,
            WriteTarget target,
            WriterOptions options,
            boolean isRecoverable,
            WriterIdentity identity) {
        this.resources = resources;
        this.loop = resources.loop();
        this.stream = stream;
        this.target = target;
        this.options = options;
        this.isRecoverable = isRecoverable;
        this.identity = identity;
        this.tracer = EventTracer.of(resources);
    }

    /** Accepts an event, or fails it if it would exceed the in-flight limit. */
    public void offer(PendingEvent event) {
        OverloadedException error = checkCapacity(event.heldBytes());
        if (error == null) {
            offerUnchecked(event);
        } else {
            event.onFailed(error);
        }
    }

    /** Returns an exception if {@code bytes} additional bytes would exceed the in-flight limit, otherwise null. */
    public @Nullable OverloadedException checkCapacity(long bytes) {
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
        if (tracer != null) {
            event.startSpan(tracer, stream);
        }
        heldBytes.addAndGet(event.heldBytes());
        if (offered.offer(event) && !loop.execute(this::drain)) {
            rejectOffered();
        }
    }

    /** Fails newly offered events after the event loop has closed. May be called from any thread. */
    private void rejectOffered() {
        for (PendingEvent event = offered.takeNew(); event != null; ) {
            PendingEvent next = event.unlink();
            heldBytes.addAndGet(-event.heldBytes());
            event.onFailed(ClientLoop.closedError());
            event = next;
        }
    }

    public ClientLoop loop() {
        return loop;
    }

    long maxBytes() {
        return options.maxBytesInFlight();
    }

    /**
     * Closes the writer to new events. Completes when all earlier events are durable, and fails if any of them failed.
     */
    public Completable close() {
        return loop.completable(() -> {
            boolean isDrained;
            do {
                isDrained = drain();
            } while (!isDrained);
            if (terminalError == null) {
                terminalError = new ClosedException("writer for stream " + stream + " is closed");
            }
            Promise<Void> drained = Promise.promise();
            drainWaiters.add(drained);
            checkDrained();
            return drained.future();
        });
    }

    /** Discards all pending events. */
    void discard() {
        loop.execute(() -> fail(target.notWritableError()));
    }

    /** Reports a timestamp to the controller; see {@link io.headrace.client.EventWriter#noteTime}. */
    public Completable noteTime(long millis) {
        return loop.completable(() -> segments().compose(routes -> {
            Map<Long, Long> position = new HashMap<>();
            List<Future<Long>> ends = new ArrayList<>();
            for (SegmentWriter writer : routes.values()) {
                ends.add(writer.durableEnd().andThen(end -> {
                    if (end.succeeded()) {
                        position.put(writer.segmentId(), end.result());
                    }
                }));
            }
            return Future.all(ends)
                    .compose(all -> resources.streams().noteTime(stream, options.name(), millis, position));
        }));
    }

    private Future<KeyRangeMap<SegmentWriter>> segments() {
        KeyRangeMap<SegmentWriter> cached = keySpace;
        if (cached != null) {
            return Future.succeededFuture(cached);
        }
        Future<KeyRangeMap<SegmentWriter>> lookup = segmentLookup;
        if (lookup == null || lookup.isComplete()) {
            lookup = target.segments().map(this::initRoutes);
            segmentLookup = lookup;
        }
        return lookup;
    }

    /** Builds the routing table from the current segments and routes the waiting events first. */
    private KeyRangeMap<SegmentWriter> initRoutes(List<StreamSegment> current) {
        if (current.isEmpty()) {
            throw target.notWritableError();
        }
        KeyRangeMap<SegmentWriter> routes = KeyRangeMap.of(current, segment -> writer(segment.id()));
        keySpace = routes;
        segmentCount = writers.size();
        for (PendingEvent event = unrouted.poll(); event != null; event = unrouted.poll()) {
            accept(event);
        }
        flushDirtyWriters();
        checkDrained(); // all waiting events may have been rejected
        return routes;
    }

    /**
     * Routes offered events, up to a per-turn limit that keeps the event loop responsive. Returns false if the limit
     * was reached.
     */
    private boolean drain() {
        long now = System.nanoTime();
        int count = 0;
        for (PendingEvent event = offered.poll(); event != null; event = offered.poll()) {
            event.markAccepted(now);
            HeadraceException error = terminalError;
            if (error != null) {
                heldBytes.addAndGet(-event.heldBytes());
                event.onFailed(error);
            } else {
                accept(event);
            }
            if (++count == MAX_EVENTS_PER_TURN) {
                break;
            }
        }
        if (offered.hasRemaining() && !loop.execute(this::drain)) {
            drain(); // the loop is closed, so drain synchronously
        }
        flushDirtyWriters();
        scheduleTimeoutCheck();
        return count < MAX_EVENTS_PER_TURN;
    }

    /** Routes a new event. If the stream's format cannot store it, only that event fails. */
    private void accept(PendingEvent event) {
        IllegalArgumentException error =
                keySpace == null ? null : event.applyFormat(stream, target.format(), target.maxEventBytes());
        if (error == null) {
            route(event);
        } else {
            heldBytes.addAndGet(-event.heldBytes());
            event.onRejected(error);
        }
    }

    private void route(PendingEvent event) {
        KeyRangeMap<SegmentWriter> routes = keySpace;
        if (routes == null) {
            unrouted.add(event);
            start();
        } else {
            SegmentWriter writer = routes.ownerAt(event.position());
            writer.add(event);
            dirtyWriters.add(writer);
        }
    }

    private void start() {
        if (started) {
            return;
        }
        started = true;
        segments().onFailure(cause -> {
            started = false;
            fail(ClientErrors.of(cause));
        });
    }

    private SegmentWriter writer(long segmentId) {
        return writers.computeIfAbsent(segmentId, id -> {
            String segment = target.nameOf(id);
            return new SegmentWriter(resources, id, segment, identity.writerId(segment), this);
        });
    }

    @Override
    public long numberBefore(List<PendingEvent> block) {
        return identity.reserve(block.size());
    }

    private void flushDirtyWriters() {
        dirtyWriters.forEach(SegmentWriter::sendPending);
        dirtyWriters.clear();
    }

    @Override
    public void onSealed(SegmentWriter sealed) {
        target.successors(sealed.segmentId())
                .onComplete(successors -> replace(sealed, successors), cause -> fail(ClientErrors.of(cause)));
    }

    private void replace(SegmentWriter sealed, List<StreamSegment> successors) {
        KeyRangeMap<SegmentWriter> routes = keySpace;
        if (routes == null || !writers.remove(sealed.segmentId(), sealed)) {
            return; // this writer has failed, or an earlier lookup has replaced the segment
        }
        if (successors.isEmpty() || sealed.isInDoubt()) {
            writers.put(sealed.segmentId(), sealed);
            fail(
                    successors.isEmpty()
                            ? target.notWritableError()
                            : new UnavailableException("cannot determine whether events were stored in stream " + stream
                                    + ": the response was lost and the segment has since been deleted"));
            return;
        }
        routes.replace(sealed, successors, segment -> writer(segment.id()));
        segmentCount = writers.size();
        sealed.takeAll().forEach(this::route);
        flushDirtyWriters();
    }

    @Override
    public void onDurable(List<PendingEvent> events) {
        releaseBytes(events);
        durableCount.addAndGet(events.size());
        events.forEach(PendingEvent::onDurable);
    }

    /** Returns the number of events that have become durable. Thread-safe. */
    public long durableCount() {
        return durableCount.get();
    }

    /** Returns the number of segments for which the writer keeps state. Thread-safe. */
    public int segmentCount() {
        return segmentCount;
    }

    @Override
    public void onProgress() {
        checkDrained();
    }

    private void releaseBytes(List<PendingEvent> events) {
        long bytes = 0;
        for (PendingEvent event : events) {
            bytes += event.heldBytes();
        }
        heldBytes.addAndGet(-bytes);
    }

    private void checkDrained() {
        if (drainWaiters.isEmpty()
                || !unrouted.isEmpty()
                || writers.values().stream().anyMatch(o -> !o.isIdle())) {
            return;
        }
        writers.values().forEach(SegmentWriter::close);
        stopTimeoutChecks();
        List<Promise<Void>> waiting = List.copyOf(drainWaiters);
        drainWaiters.clear();
        HeadraceException error = failure;
        waiting.forEach(error == null ? Promise::tryComplete : promise -> promise.tryFail(error));
    }

    /** Fails all pending events and, unless the writer can recover, all future ones. */
    @Override
    public void fail(HeadraceException cause) {
        List<PendingEvent> lost = new ArrayList<>(unrouted);
        unrouted.clear();
        boolean canRecover = isRecoverable && cause.isRetryable();
        for (SegmentWriter writer : writers.values()) {
            writer.close();
            lost.addAll(writer.takeAll());
            canRecover &= !writer.isMergeAbandoned();
        }
        if (canRecover) {
            // These were offered before the failure was reported, so they must not be stored after the gap.
            for (PendingEvent event = offered.poll(); event != null; event = offered.poll()) {
                lost.add(event);
            }
        } else {
            terminalError = ClientErrors.afterFailure(cause, "writer for stream " + stream);
            writers.clear();
            keySpace = null;
        }
        if (!canRecover || !lost.isEmpty()) {
            failure = cause;
        }
        releaseBytes(lost);
        lost.forEach(event -> event.onFailed(cause));
        checkDrained();
    }

    /** Schedules the periodic timeout check while events are in flight. */
    private void scheduleTimeoutCheck() {
        if (timeoutTimer == null && heldBytes.get() > 0) {
            if (closeHook == null) {
                closeHook = loop.addCloseHook(() -> fail(ClientLoop.closedError()));
            }
            timeoutTimer = loop.schedule(options.deadline().dividedBy(8), this::checkTimeout);
        }
    }

    private void checkTimeout() {
        timeoutTimer = null;
        long oldest = writers.values().stream()
                .mapToLong(SegmentWriter::oldestNanos)
                .reduce(System.nanoTime(), (a, b) -> a - b < 0 ? a : b);
        PendingEvent waiting = unrouted.peek();
        if (waiting != null && waiting.acceptedNanos() - oldest < 0) {
            oldest = waiting.acceptedNanos();
        }
        Duration age = Duration.ofNanos(System.nanoTime() - oldest);
        if (age.compareTo(options.deadline()) > 0) {
            fail(new UnavailableException(
                    "write to stream " + stream + " was not acknowledged within " + options.deadline()));
        }
        scheduleTimeoutCheck();
        if (timeoutTimer == null && closeHook != null) {
            stopTimeoutChecks();
            // Release the connections, since a retired connection cannot close while it is in use.
            writers.values().forEach(SegmentWriter::disconnect);
        }
    }

    /** Removes the event loop's references to this writer. */
    private void stopTimeoutChecks() {
        if (timeoutTimer != null) {
            timeoutTimer.cancel();
            timeoutTimer = null;
        }
        if (closeHook != null) {
            closeHook.cancel();
            closeHook = null;
        }
    }
}
