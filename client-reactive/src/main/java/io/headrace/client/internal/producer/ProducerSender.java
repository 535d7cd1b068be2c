/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import io.headrace.client.HeadraceException;
import io.headrace.client.SealedException;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.producer.ProducerEntry.Session;
import io.headrace.client.internal.write.KeyRangeMap;
import io.headrace.client.internal.write.PendingEvent;
import io.headrace.client.internal.write.SegmentAppender;
import io.headrace.client.internal.write.SegmentWriter;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Routes a producer's events to segments by key. The sender switches to a different segment only when all earlier
 * events are stored. The stored sequence therefore has no gaps, and ends with the producer's highest sequence number in
 * any segment.
 *
 * <p>Before writing to a new epoch, the sender records that epoch and the current sequence number in the
 * {@link ProducerEntry}, so recovery does not depend on older segments.
 *
 * <pre>
 *  OUTDATED ──all sent events stored──► CHANGING ──► SENDING ──stream scaled──► OUTDATED
 *  SENDING, OUTDATED ──segment sealed──► CHANGING ──► SENDING
 *  SENDING, OUTDATED ──suspend──► CHANGING ──► OUTDATED
 *  any ──close──► CLOSED
 * </pre>
 *
 * <p>Confined to the event loop.
 */
final class ProducerSender implements SegmentWriter.Owner {
    private enum State {
        /** The cached segments may be stale, so sending is paused. */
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
    private final EventSequence events;
    private final Consumer<HeadraceException> failureHandler;

    private State state = State.OUTDATED;
    private KeyRangeMap<SegmentWriter> routes = new KeyRangeMap<>();

    /** The writer for the segment that received all in-flight events. */
    private @Nullable SegmentWriter current;

    /** The last sent sequence number. */
    private long sent;

    ProducerSender(
            LoopResources resources,
            StreamName stream,
            ProducerEntry entry,
            EventSequence events,
            Consumer<HeadraceException> failureHandler) {
        this.resources = resources;
        this.stream = stream;
        this.entry = entry;
        this.events = events;
        this.failureHandler = failureHandler;
    }

    /** Sends as many accepted events as currently possible. */
    void send() {
        if (state == State.OUTDATED && sent <= events.stored() && events.stored() < events.accepted()) {
            disconnect();
            transitionAfter(withRetries(() -> switchSegments(null)), State.SENDING);
        }
        while (state == State.SENDING && sent < events.accepted()) {
            PendingEvent next = events.get(sent + 1);
            SegmentWriter writer = routes.ownerAt(next.position());
            if (writer != current) {
                if (sent > events.stored()) {
                    break;
                }
                current = writer;
                writer.beginAfter(sent);
            }
            writer.add(next);
            sent++;
        }
        if (current != null) {
            current.sendPending();
        }
    }

    /**
     * Checks whether the stream has scaled, even if this producer never wrote to the replaced segments. If those
     * segments were deleted while the entry still referenced their epoch, the next writer could not recover the last
     * sequence number.
     */
    void refresh() {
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
        transitionAfter(withRetries(() -> entry.close(events.stored())), State.OUTDATED);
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
        current = null;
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

    /** Switches to the stream's current segments. Fails if the controller still lists {@code previous} as current. */
    private Future<Void> switchSegments(@Nullable SegmentWriter previous) {
        return resources.streams().currentSegments(stream).compose(segments -> {
            if (segments.isEmpty()) {
                return Future.failedFuture(new SealedException("stream " + stream + " is sealed"));
            }
            if (previous != null && segments.stream().anyMatch(segment -> segment.id() == previous.segmentId())) {
                return Future.failedFuture(new UnavailableException("stream " + stream + " is being scaled"));
            }
            int epoch = segments.stream()
                    .mapToInt(segment -> SegmentName.epochOf(segment.id()))
                    .max()
                    .getAsInt();
            Session next = entry.session().opened(epoch);
            Future<Void> recorded =
                    next.equals(entry.session()) ? Future.succeededFuture() : entry.recordSequence(events.stored());
            return recorded.compose(done -> entry.updateSession(next)).onSuccess(updated -> {
                disconnect();
                routes = KeyRangeMap.of(segments, segment -> writer(segment.id()));
                sent = events.stored();
            });
        });
    }

    private SegmentWriter writer(long segmentId) {
        String name = SegmentOperations.nameOf(stream, segmentId);
        return new SegmentWriter(resources, segmentId, name, entry.writerId(name), this);
    }

    /** Handles a sealed or deleted segment by rerouting its unstored events to the segments that now own their keys. */
    private Future<Void> rerouteFrom(SegmentWriter writer) {
        return withRetries(() -> entry.lastSequenceIn(writer.segmentId()))
                .recover(cause -> cause instanceof TruncatedException && !writer.isInDoubt()
                        ? Future.succeededFuture(SegmentAppender.NO_NUMBER)
                        : Future.failedFuture(cause))
                .compose(last -> onSetUp(last).compose(checked -> {
                    events.acknowledge(last);
                    return withRetries(() -> switchSegments(writer));
                }));
    }

    /**
     * Verifies that this writer has not been fenced. A newer writer may have bound to the segment first, in which case
     * this writer must not append.
     */
    @Override
    public Future<Void> onSetUp(long lastNumber) {
        return entry.checkNotFenced()
                .compose(checked ->
                        lastNumber > sent ? Future.failedFuture(entry.fencedError()) : Future.succeededFuture());
    }

    @Override
    public void onDurable(List<PendingEvent> stored) {
        events.acknowledge(events.stored() + stored.size());
    }

    @Override
    public void onProgress() {
        send();
    }

    @Override
    public void onSealed(SegmentWriter writer) {
        transitionAfter(rerouteFrom(writer), State.SENDING);
    }

    @Override
    public void fail(HeadraceException cause) {
        failureHandler.accept(cause);
    }
}
