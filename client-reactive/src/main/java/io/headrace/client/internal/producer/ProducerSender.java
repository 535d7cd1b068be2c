/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import io.headrace.client.HeadraceException;
import io.headrace.client.SealedException;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TruncatedException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.control.StreamMetadataCalls;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.producer.ProducerEntry.Session;
import io.headrace.client.internal.write.KeyRangeMap;
import io.headrace.client.internal.write.PendingEvent;
import io.headrace.client.internal.write.SegmentAppender;
import io.headrace.client.internal.write.SegmentWriter;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Routes a producer's events to segments by key. The package documentation describes serial and parallel sessions.
 *
 * <p>Before writing to a new epoch, the sender records that epoch and the current sequence number in the
 * {@link ProducerEntry}, so recovery does not depend on older segments.
 *
 * <pre>
 *  OUTDATED ──nothing in flight──► CHANGING ──► SENDING
 *  SENDING ──stream scaled, segment sealed, session must change──► OUTDATED
 *  SENDING, OUTDATED ──suspend──► CHANGING ──► OUTDATED
 *  any ──close──► CLOSED
 * </pre>
 *
 * <p>Confined to the event loop.
 */
final class ProducerSender implements SegmentWriter.Owner {
    private enum State {
        /** The cached segments or the session may be stale, so sending is paused. */
        OUTDATED,
        /** Sending is paused while the producer entry is updated. */
        CHANGING,
        /** Events are being sent. */
        SENDING,
        /** The sender has stopped permanently. */
        CLOSED
    }

    private final LoopResources resources;
    private final StreamName stream;
    private final ProducerEntry entry;
    private final ProducerFencer fencer;
    private final EventSequence events;
    private final SendWindow<SegmentWriter> window;
    private final Consumer<HeadraceException> failureHandler;

    private State state = State.OUTDATED;
    private KeyRangeMap<SegmentWriter> routes = new KeyRangeMap<>();

    /** The segments in {@link #routes} that turned out to be sealed. */
    private final Set<Long> sealed = new HashSet<>();

    /** The size of the latest routes, for other threads. */
    private volatile int segmentCount;

    /** Whether a batch has spanned segments. */
    private boolean wantsParallel;

    /** Whether the stored sequence number is being written to the entry. */
    private boolean isRecording;

    /** If gaps kept the session from changing, the sequence number at which they end. */
    private long gapsEnd = Long.MAX_VALUE;

    ProducerSender(
            LoopResources resources,
            StreamName stream,
            ProducerEntry entry,
            ProducerFencer fencer,
            EventSequence events,
            Consumer<HeadraceException> failureHandler) {
        this.resources = resources;
        this.stream = stream;
        this.entry = entry;
        this.fencer = fencer;
        this.events = events;
        this.window = new SendWindow<>(events);
        this.failureHandler = failureHandler;
    }

    int segmentCount() {
        return segmentCount;
    }

    /** Acknowledges and sends as many events as currently possible. */
    void send() {
        if (state == State.SENDING || state == State.OUTDATED) {
            acknowledgeStored();
        }
        if (state == State.SENDING) {
            fillWindow();
        }
        if (state == State.OUTDATED && window.isEmpty() && !isRecording && events.stored() < events.accepted()) {
            disconnect();
            transitionAfter(withRetries(this::switchSegments), State.SENDING);
        }
    }

    private void fillWindow() {
        Set<SegmentWriter> used = new LinkedHashSet<>();
        boolean needsParallel = window.fill(routes::ownerAt, entry.session().isParallel(), (writer, event) -> {
            writer.add(event);
            used.add(writer);
        });
        wantsParallel |= needsParallel;
        if (needsParallel || window.sent() >= gapsEnd) {
            state = State.OUTDATED;
        }
        used.forEach(SegmentWriter::sendPending);
    }

    private void acknowledgeStored() {
        long stored = events.stored();
        if (!entry.session().isParallel()) {
            events.acknowledge(stored);
        } else if (!isRecording && stored > events.acknowledged()) {
            isRecording = true;
            withRetries(() -> entry.recordSequence(stored))
                    .onComplete(
                            recorded -> {
                                isRecording = false;
                                events.acknowledge(stored);
                                send();
                            },
                            cause -> fail(ClientErrors.of(cause)));
        }
    }

    /** Closes the session, unless the next writer needs it to find gaps. All events must be acknowledged. */
    Future<Void> closeSession() {
        return events.hasGaps() ? Future.succeededFuture() : entry.close(events.stored());
    }

    /**
     * Checks whether the stream has scaled, even if this producer never wrote to the replaced segments. If those
     * segments expired while the entry still referenced their epoch, the next writer could not recover the last
     * sequence number.
     */
    void refresh() {
        if (entry.onlySegment() != null) {
            return; // any scaling seals that segment
        }
        resources.streams().currentSegments(stream).onSuccess(segments -> {
            List<Long> known =
                    routes.values().stream().map(SegmentWriter::segmentId).toList();
            if (state == State.SENDING && segments.stream().anyMatch(segment -> !known.contains(segment.id()))) {
                state = State.OUTDATED;
                send();
            }
        });
    }

    /**
     * Records that all events are stored, since the application may exit without closing the writer, and releases the
     * connections until the next event. Returns false if another entry update is in progress.
     */
    boolean suspend() {
        if (state == State.CHANGING) {
            return false;
        }
        disconnect();
        transitionAfter(withRetries(this::closeSession), State.OUTDATED);
        return true;
    }

    /** Stops sending and ignores further responses. */
    void close() {
        state = State.CLOSED;
        disconnect();
    }

    private void disconnect() {
        routes.values().forEach(SegmentWriter::close);
        routes = new KeyRangeMap<>();
    }

    /** Pauses sending until {@code update} completes, then enters state {@code next}. */
    private void transitionAfter(Future<Void> update, State next) {
        state = State.CHANGING;
        update.onComplete(
                done -> {
                    if (state == State.CHANGING) {
                        state = next;
                        send();
                    }
                },
                cause -> failureHandler.accept(ClientErrors.of(cause)));
    }

    /** Retries transient failures until the writer terminates, which happens when an event times out. */
    <T> Future<T> withRetries(Supplier<Future<T>> call) {
        // A closed writer must not modify the entry, since another writer may have claimed the producer.
        return resources
                .loop()
                .retry(
                        ClientLoop.FOREVER,
                        remaining ->
                                state == State.CLOSED ? Future.failedFuture(ClientLoop.closedError()) : call.get());
    }

    /** Switches to the stream's current segments. Fails if the controller still lists a sealed one as current. */
    private Future<Void> switchSegments() {
        StreamSegment only = entry.onlySegment();
        if (only != null && sealed.isEmpty()) {
            route(List.of(only));
            return Future.succeededFuture();
        }
        return resources.streams().currentSegments(stream).compose(segments -> {
            if (segments.isEmpty()) {
                return Future.failedFuture(new SealedException("stream " + stream + " is sealed"));
            }
            if (segments.stream().anyMatch(segment -> sealed.contains(segment.id()))) {
                return Future.failedFuture(new UnavailableException("stream " + stream + " is being scaled"));
            }
            if (only != null) {
                return claimDeferred().compose(claimed -> switchSegments());
            }
            int epoch = StreamMetadataCalls.epochOf(segments);
            gapsEnd = events.hasGaps() ? events.highestStored() : Long.MAX_VALUE;
            Session next = events.hasGaps() ? entry.session() : entry.session().opened(epoch, wantsParallel);
            Future<Void> recorded =
                    next.equals(entry.session()) ? Future.succeededFuture() : entry.recordSequence(events.stored());
            return recorded.compose(done -> entry.updateSession(next)).onSuccess(updated -> route(segments));
        });
    }

    /**
     * Claims the entry after the first scaling. This writer gives way to one that has already done so, which may be newer, or that
     * has stored later events.
     */
    private Future<Void> claimDeferred() {
        return entry.isClaimed()
                .compose(isClaimed -> isClaimed
                        ? giveWay()
                        : withRetries(entry::claim)
                                .compose(claimed -> withRetries(fencer::recover))
                                .compose(found ->
                                        found.highest() > events.stored() ? giveWay() : Future.succeededFuture()));
    }

    private Future<Void> giveWay() {
        fail(entry.overtakenError());
        return Future.failedFuture(ClientLoop.closedError());
    }

    private void route(List<StreamSegment> segments) {
        disconnect();
        routes = KeyRangeMap.of(segments, segment -> writer(segment.id()));
        segmentCount = segments.size();
        sealed.clear();
        window.rewind();
    }

    private SegmentWriter writer(long segmentId) {
        String name = SegmentOperations.nameOf(stream, segmentId);
        return new SegmentWriter(resources, segmentId, name, entry.writerId(name), this);
    }

    /** Fetches the last sequence number in a sealed or deleted segment. */
    private Future<Long> finalSequenceOf(SegmentWriter writer) {
        return withRetries(() -> entry.lastSequenceIn(writer.segmentId()))
                .recover(cause -> cause instanceof TruncatedException && !writer.isInDoubt()
                        ? Future.succeededFuture(SegmentAppender.NO_NUMBER)
                        : Future.failedFuture(cause))
                .compose(last -> onSetUp(last).map(last));
    }

    /**
     * Verifies that this writer has not been fenced. A newer writer may have bound to the segment first, in which case
     * this writer must not append.
     */
    @Override
    public Future<Void> onSetUp(long lastNumber) {
        return entry.checkNotFenced().compose(checked -> {
            if (lastNumber <= Math.max(window.sent(), events.highestStored())) {
                return Future.succeededFuture();
            }
            return entry.onlySegment() == null ? Future.failedFuture(entry.fencedError()) : giveWay();
        });
    }

    /** The store keeps only the number of a block's last event, so the others need not be consecutive. */
    @Override
    public long numberBefore(List<PendingEvent> block) {
        return block.get(block.size() - 1).sequence() - block.size();
    }

    @Override
    public void onDurable(List<PendingEvent> stored) {
        PendingEvent last = stored.get(stored.size() - 1);
        if (state != State.CLOSED) {
            window.onStored(routes.ownerAt(last.position()), last.sequence());
        }
    }

    @Override
    public void onProgress() {
        send();
    }

    @Override
    public void onSealed(SegmentWriter writer) {
        if (state == State.SENDING) {
            state = State.OUTDATED;
        }
        sealed.add(writer.segmentId());
        finalSequenceOf(writer)
                .onComplete(
                        last -> {
                            if (state != State.CLOSED) {
                                window.onSealed(writer, last);
                                send();
                            }
                        },
                        cause -> fail(ClientErrors.of(cause)));
    }

    @Override
    public void fail(HeadraceException cause) {
        failureHandler.accept(cause);
    }
}
