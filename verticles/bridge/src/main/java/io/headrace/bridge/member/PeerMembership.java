/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.LargeEventFetcher;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.bridge.protocol.Rejection;
import io.headrace.client.StreamName;
import io.headrace.formats.ProblemException;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Makes a {@link MemberPeer} a worker of a pool: sends it events within its permits, and forwards its answers. The worker leaves
 * when the peer goes silent. Confined to the peer's event loop.
 */
public final class PeerMembership {
    /** Delivery pauses at this number of unanswered events. */
    static final int MAX_PENDING_EVENTS = 1_000;

    private final String id;
    private final String group;
    private final MemberPeer peer;
    private final Consumer<StreamName> authorizer;
    private final LargeEventFetcher largeEvents;
    private final int maxBatchBytes;
    private final PoolConnection connection;

    /** The events of one fetch, keyed by delivery ID. */
    private final Map<String, WorkerEvent> unsent = new LinkedHashMap<>();

    /** Delivery IDs, in the order in which they were sent. */
    private final Set<String> unanswered = new LinkedHashSet<>();

    private Runnable endHandler = () -> {};
    private long permits;

    /** Whether a batch occupies memory. Vert.x backpressure is not sufficient, because it counts only messages. */
    private boolean isSending;

    private boolean isDraining;
    private boolean hasLeft;

    /**
     * @param id the peer's ID for this membership
     * @param authorizer throws {@link ProblemException} if the peer may not read a stream
     * @param maxBatchBytes the size of the events for which memory is reserved
     */
    PeerMembership(
            String id,
            String group,
            MemberPeer peer,
            Consumer<StreamName> authorizer,
            LargeEventFetcher largeEvents,
            int maxBatchBytes,
            Function<PoolConnection.Worker, PoolConnection> connector) {
        this.id = id;
        this.group = group;
        this.peer = peer;
        this.authorizer = authorizer;
        this.largeEvents = largeEvents;
        this.maxBatchBytes = maxBatchBytes;
        this.connection = connector.apply(new PoolListener());
    }

    /** @param onEnded called once when the membership ends */
    void start(Duration sessionTimeout, long initialPermits, Runnable onEnded) {
        Runnable stopWatching = peer.watchSilence(sessionTimeout, () -> onSilent(sessionTimeout));
        endHandler = () -> {
            stopWatching.run();
            onEnded.run();
        };
        permits = initialPermits;
        connection.scheduleFlush();
    }

    void tick(WorkerRouter.Nodes nodes) {
        if (!hasLeft) {
            connection.tick(nodes);
        }
    }

    /** Sends no further events, and recalls those that the peer has not started. */
    void drain() {
        isDraining = true;
        connection.recallAll();
    }

    boolean hasUnansweredEvents() {
        return !unanswered.isEmpty();
    }

    private void onSilent(Duration sessionTimeout) {
        // If a crash would have closed the connection, the deliveries may never have arrived.
        end(peer.disconnectsOnCrash() ? WorkerCommand.Departure.RELEASED : WorkerCommand.Departure.FAILED);
        peer.sendError(
                id,
                new ProblemException(
                        408,
                        "reader was removed from its group because its connection was silent for "
                                + sessionTimeout.toSeconds() + " seconds; join again"));
    }

    public void permit(long count) {
        permits = permits + count < 0 ? Long.MAX_VALUE : permits + count;
        pump();
    }

    /** Continues with the next batch if the peer can take it. */
    public void pump() {
        if (hasLeft || isSending || peer.isFull()) {
            return;
        }
        if (unsent.isEmpty()) {
            connection.scheduleFlush();
            return;
        }
        isSending = true;
        sendBatch()
                .compose(written -> peer.awaitQuota())
                .onComplete(
                        granted -> {
                            isSending = false;
                            pump();
                        },
                        cause -> onFailure(WorkerPoolManager.toFailure(cause).toProblem("join")));
    }

    private Future<Void> sendBatch() {
        Future<Void> written = Future.succeededFuture();
        // Measures the messages, which can be much larger than the events.
        for (long bytes = 0; !hasLeft && !unsent.isEmpty() && bytes < batchBytes(); ) {
            WorkerEvent next = unsent.values().iterator().next();
            if (!WorkerEvent.isLoaded(next.event())) {
                return bytes > 0 ? written : load(next);
            }
            MemberPeer.Outgoing message = encode(next);
            bytes += message.length();
            written = send(next, message).otherwiseEmpty();
        }
        return written;
    }

    private int batchBytes() {
        return Math.min(maxBatchBytes, peer.batchBytes());
    }

    private Future<Void> load(WorkerEvent large) {
        return large.load(
                largeEvents,
                peer.channel(),
                group,
                () -> unsent.containsKey(large.delivery()),
                loaded -> send(loaded, encode(loaded)),
                () -> answerUnsent(large.delivery(), WorkerCommand.Kind.ACK, null));
    }

    private MemberPeer.Outgoing encode(WorkerEvent event) {
        return peer.encode(event.putFields(PeerMessage.response("event", id)), event.event());
    }

    private Future<Void> send(WorkerEvent event, MemberPeer.Outgoing message) {
        if (message.length() > peer.maxEventLength()) {
            String error = "the event takes " + message.length() + " characters as JSON, but the limit is "
                    + peer.maxEventLength() + "; read it with a Java client";
            answerUnsent(
                    event.delivery(), WorkerCommand.Kind.NACK, new Rejection(error, true, Rejection.DEFAULT_DELAY));
            return Future.succeededFuture();
        }
        unsent.remove(event.delivery());
        unanswered.add(event.delivery());
        permits--;
        return message.sender().get();
    }

    private void answerUnsent(String delivery, WorkerCommand.Kind kind, @Nullable Rejection reason) {
        if (unsent.remove(delivery) != null) {
            connection.answer(delivery, kind, reason);
        }
    }

    /** Acknowledges a delivery and all unanswered ones before it. */
    public void ackUpTo(String delivery) {
        requireUnanswered(delivery);
        unanswered.stream()
                .takeWhile(earlier -> !earlier.equals(delivery))
                .toList()
                .forEach(this::ack);
        ack(delivery);
    }

    public void ack(String delivery) {
        answer(delivery, WorkerCommand.Kind.ACK, null);
    }

    /** Counts a failed attempt. */
    public void nack(String delivery, Rejection reason) {
        answer(delivery, WorkerCommand.Kind.NACK, reason);
    }

    /** Returns a delivery without counting an attempt. */
    public void release(String delivery) {
        answer(delivery, WorkerCommand.Kind.RELEASE, null);
    }

    public void extendTimeout(String delivery) {
        requireUnanswered(delivery);
        connection.answer(delivery, WorkerCommand.Kind.EXTEND, null);
    }

    private void answer(String delivery, WorkerCommand.Kind kind, @Nullable Rejection reason) {
        requireUnanswered(delivery);
        unanswered.remove(delivery);
        connection.answer(delivery, kind, reason);
    }

    private void requireUnanswered(String delivery) {
        if (!unanswered.contains(delivery)) {
            throw ProblemException.badField(
                    PeerMessage.DELIVERY,
                    "has already been answered, or does not belong to this membership; answer each delivery once."
                            + " Unacknowledged events are delivered again, with a new ID, after each join");
        }
    }

    /** Leaves after the connection has been lost. The peer gets its events again if it rejoins in time under the same name. */
    public void onConnectionLost() {
        end(WorkerCommand.Departure.DISCONNECTED);
    }

    /** Leaves the group. Other workers receive the unanswered events. */
    public void leave() {
        end(WorkerCommand.Departure.FAILED);
    }

    /** Leaves the group, and sends the reason to the peer. */
    public void onFailure(Throwable cause) {
        if (!hasLeft) {
            leave();
            peer.sendError(id, cause);
        }
    }

    private void end(WorkerCommand.Departure departure) {
        if (!hasLeft) {
            hasLeft = true;
            List.copyOf(unsent.keySet()).forEach(delivery -> answerUnsent(delivery, WorkerCommand.Kind.RELEASE, null));
            connection.leave(departure);
            endHandler.run();
        }
    }

    private final class PoolListener implements PoolConnection.Worker {
        @Override
        public int demand() {
            return isDraining || isSending || !unsent.isEmpty() || peer.isFull()
                    ? 0
                    : (int) Math.min(permits, MAX_PENDING_EVENTS - unanswered.size());
        }

        @Override
        public int batchBytes() {
            return PeerMembership.this.batchBytes();
        }

        @Override
        public void authorize(StreamName stream) {
            authorizer.accept(stream);
        }

        @Override
        public void onEvents(List<WorkerEvent> events) {
            if (!events.isEmpty()) {
                events.forEach(event -> unsent.put(event.delivery(), event));
                if (isDraining) {
                    connection.recallAll();
                }
                pump();
            }
        }

        @Override
        public void onRecall(String delivery) {
            if (unanswered.contains(delivery)) {
                peer.recall(id, delivery);
            } else {
                answerUnsent(delivery, WorkerCommand.Kind.RELEASE, null);
            }
        }

        @Override
        public void onStale(String delivery) {
            if (!hasLeft) {
                peer.reportStale(id);
            }
        }

        @Override
        public void onEnd() {
            leave();
            peer.respond(PeerMessage.response("ended", id));
        }

        @Override
        public void onFailure(Throwable cause) {
            PeerMembership.this.onFailure(cause);
        }
    }
}
