/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import io.headrace.client.HeadraceException;
import io.headrace.client.SealedException;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.Errors;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.Segments;
import io.headrace.client.internal.loop.Loop;
import io.headrace.client.internal.producer.ProducerEntry.Session;
import io.headrace.client.internal.write.KeyRoutes;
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
        ENDED
    }

    private final Resources resources;
    private final StreamName stream;
    private final ProducerEntry entry;
    private final EventSequence events;
    private final Consumer<HeadraceException> whenFailed;

    private State state = State.OUTDATED;
    private KeyRoutes<SegmentWriter> space = new KeyRoutes<>();

    /** The writer for the segment that received all in-flight events. */
    private @Nullable SegmentWriter current;

    /** The last sent sequence number. */
    private long sent;

    ProducerSender(
            Resources resources,
            StreamName stream,
            ProducerEntry entry,
            EventSequence events,
            Consumer<HeadraceException> whenFailed) {
        this.resources = resources;
        this.stream = stream;
        this.entry = entry;
        this.events = events;
        this.whenFailed = whenFailed;
    }

    /** Sends as many accepted events as currently possible. */
    void send() {
        if (state == State.OUTDATED && sent <= events.stored() && events.stored() < events.accepted()) {
            disconnect();
            change(persistently(() -> enter(null)), State.SENDING);
        }
        while (state == State.SENDING && sent < events.accepted()) {
            PendingEvent next = events.get(sent + 1);
            SegmentWriter writer = space.at(next.position());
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
            current.pump();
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
                    space.values().stream().map(SegmentWriter::segmentId).toList();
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
    boolean rest() {
        if (state == State.CHANGING) {
            return false;
        }
        disconnect();
        change(persistently(() -> entry.close(events.stored())), State.OUTDATED);
        return true;
    }

    /** Stops sending and ignores further responses. */
    void end() {
        state = State.ENDED;
        disconnect();
    }

    private void disconnect() {
        space.values().forEach(SegmentWriter::end);
        space = new KeyRoutes<>();
        current = null;
    }

    /** Pauses sending until {@code what} completes, then enters state {@code next}. */
    private void change(Future<Void> what, State next) {
        state = State.CHANGING;
        what.onComplete(
                done -> {
                    if (state == State.CHANGING) {
                        state = next;
                        send();
                    }
                },
                cause -> whenFailed.accept(Errors.of(cause)));
    }

    /** Retries transient failures until the writer terminates, which happens when an event times out. */
    <T> Future<T> persistently(Supplier<Future<T>> call) {
        // A closed writer must not modify the entry, since another writer may have claimed the producer.
        return resources
                .loop()
                .retry(Loop.FOREVER, left -> state == State.ENDED ? Future.failedFuture(Loop.closed()) : call.get());
    }

    /** Switches to the stream's current segments. Fails if the controller still lists {@code former} as current. */
    private Future<Void> enter(@Nullable SegmentWriter former) {
        return resources.streams().currentSegments(stream).compose(segments -> {
            if (segments.isEmpty()) {
                return Future.failedFuture(new SealedException("stream " + stream + " is sealed"));
            }
            if (former != null && segments.stream().anyMatch(segment -> segment.id() == former.segmentId())) {
                return Future.failedFuture(new UnavailableException("stream " + stream + " is being scaled"));
            }
            int epoch = segments.stream()
                    .mapToInt(segment -> SegmentName.epochOf(segment.id()))
                    .max()
                    .getAsInt();
            Session next = entry.session().opened(epoch);
            Future<Void> noted = next.equals(entry.session()) ? Future.succeededFuture() : entry.note(events.stored());
            return noted.compose(done -> entry.enter(next)).onSuccess(entered -> {
                disconnect();
                space = KeyRoutes.of(segments, segment -> writer(segment.id()));
                sent = events.stored();
            });
        });
    }

    private SegmentWriter writer(long segmentId) {
        String name = Segments.nameOf(stream, segmentId);
        return new SegmentWriter(resources, segmentId, name, entry.writerId(name), this);
    }

    /** Handles a sealed or deleted segment by rerouting its unstored events to the segments that now own their keys. */
    private Future<Void> leave(SegmentWriter writer) {
        return persistently(() -> entry.numberIn(writer.segmentId()))
                .recover(cause -> cause instanceof TruncatedException && !writer.isInDoubt()
                        ? Future.succeededFuture(SegmentAppender.NO_NUMBER)
                        : Future.failedFuture(cause))
                .compose(last -> onSetUp(last).compose(own -> {
                    events.acknowledge(last);
                    return persistently(() -> enter(writer));
                }));
    }

    /**
     * Verifies that this writer has not been fenced. A newer writer may have bound to the segment first, in which case
     * this writer must not append.
     */
    @Override
    public Future<Void> onSetUp(long lastNumber) {
        return entry.check()
                .compose(own -> lastNumber > sent ? Future.failedFuture(entry.takenOver()) : Future.succeededFuture());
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
        change(leave(writer), State.SENDING);
    }

    @Override
    public void fail(HeadraceException cause) {
        whenFailed.accept(cause);
    }
}
