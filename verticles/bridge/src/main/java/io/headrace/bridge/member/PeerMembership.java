/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.EventFlow;
import io.headrace.bridge.flow.LargeEventFetcher;
import io.headrace.bridge.protocol.PeerFailure;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.client.ClosedException;
import io.headrace.client.DeadLetter;
import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.HandlerException;
import io.headrace.client.ProcessingException;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.codecs.name.SegmentName;
import io.headrace.formats.ProblemException;
import io.netty.channel.Channel;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Acts as a regular reader group member on behalf of a {@link MemberPeer}, and forwards the peer's acknowledgements to the
 * client. The client's heartbeats show that this node is alive, so the member leaves when the peer goes silent. It
 * briefly outlives a lost connection, so no segments are reassigned if the peer reconnects in time under the same name.
 */
public final class PeerMembership implements EventFlow.Sink<PeerMembership.EncodedEvent> {
    /** By default, delivery pauses at this number of unacknowledged events. */
    static final int MAX_PENDING_EVENTS = 1_000;

    /** By default, delivery pauses when the unacknowledged events reach this size. */
    static final int MAX_PENDING_BYTES = 1 << 20;

    /** How long a membership outlives its connection, unless its session timeout is shorter. */
    private static final long GRACE_MILLIS = 3_000;

    /** @param message null if the event was replayed for another group */
    record EncodedEvent(MemberPeer.@Nullable Outgoing message, String deliveryId, Delivery<byte[]> delivery) {}

    private final String id;
    private final String group;
    private final MemberPeer peer;
    private final Function<StreamName, Future<?>> authorizer;
    private final Context context;
    private final Duration sessionTimeout;
    private final Runnable endHandler;
    private final EventFlow<EncodedEvent> flow;

    /** Makes delivery IDs unique, so that a late response cannot match another event after the peer has rejoined. */
    private final String deliveryPrefix =
            Long.toUnsignedString(ThreadLocalRandom.current().nextLong(), Character.MAX_RADIX) + "-";

    private final AtomicLong deliveryCount = new AtomicLong();

    /** Keyed by delivery ID, in delivery order. */
    private final Map<String, Delivery<byte[]>> unacknowledged = new LinkedHashMap<>();

    private long unacknowledgedBytes;
    private Runnable stopWatching = () -> {};
    private boolean isDisconnected;
    private boolean hasLeft;

    /**
     * @param authorizer fails with {@link ProblemException} if the peer may not read a stream
     * @param endHandler called once when the membership ends
     */
    PeerMembership(
            String id,
            StreamName group,
            MemberPeer peer,
            Function<StreamName, Future<?>> authorizer,
            Context context,
            LargeEventFetcher largeEvents,
            Duration sessionTimeout,
            Runnable endHandler) {
        this.id = id;
        this.group = group.toString();
        this.peer = peer;
        this.authorizer = authorizer;
        this.context = context;
        this.sessionTimeout = sessionTimeout;
        this.endHandler = endHandler;
        this.flow = new EventFlow<>(context, largeEvents, this);
    }

    /** Joins the group by subscribing to its deliveries. */
    void join(Flowable<Delivery<byte[]>> deliveries, long permits) {
        stopWatching = peer.watchSilence(sessionTimeout, this::onSilent);
        flow.permit(permits);
        flow.start(deliveries.map(
                delivery -> new EventFlow.Item<>(delivery.event(), event -> encode(delivery, event), delivery::ack)));
    }

    /** Checks that the peer may read a stream, because the client has the node's permissions. Thread-safe. */
    Completable authorize(StreamName stream) {
        return Completable.create(result -> context.runOnContext(nothing -> Future.succeededFuture(stream)
                .compose(name -> authorizer.apply(name).mapEmpty())
                .onComplete(
                        allowed -> result.onComplete(),
                        denied -> result.tryOnError(
                                new RejectedException(String.valueOf(denied.getMessage()), denied)))));
    }

    private void onSilent() {
        if (peer.disconnectsOnCrash()) {
            // The deliveries may never have arrived, so they must not count as attempts.
            List.copyOf(unacknowledged.keySet())
                    .forEach(deliveryId -> remove(deliveryId).release());
        }
        onFailure(new ProblemException(
                408,
                "reader was removed from its group because its connection was silent for " + sessionTimeout.toSeconds()
                        + " seconds; join again"));
    }

    private static String streamOf(EventPointer event) {
        return SegmentName.parse(event.segment()).map(SegmentName::scopedStream).orElse(event.segment());
    }

    private EncodedEvent encode(Delivery<byte[]> delivery, Event<byte[]> fetched) {
        // The client does both of the following itself, unless the event is too large to be read with its headers.
        Optional<Event<byte[]>> own =
                delivery.deadLetter().filter(fetched.pointer()::equals).isPresent()
                        ? DeadLetter.originalOf(fetched, group)
                        : Optional.of(fetched).filter(copy -> DeadLetter.replayedFor(copy)
                                .orElse(group)
                                .equals(group));
        String stream = streamOf(own.orElse(fetched).pointer());
        String deliveryId = deliveryPrefix + deliveryCount.incrementAndGet();
        JsonObject message = PeerMessage.response("event", id)
                .put("stream", stream)
                .put(PeerMessage.DELIVERY, deliveryId)
                .put("attempt", delivery.attempt());
        return new EncodedEvent(own.map(event -> peer.encode(message, event)).orElse(null), deliveryId, delivery);
    }

    public void permit(long count) {
        flow.permit(count);
    }

    public void pump() {
        flow.pump();
    }

    /** Acknowledges a delivery and all unanswered ones before it. */
    public void ackUpTo(String deliveryId) {
        var unused = find(deliveryId);
        unacknowledged.keySet().stream()
                .takeWhile(earlier -> !earlier.equals(deliveryId))
                .toList()
                .forEach(earlier -> remove(earlier).ack());
        ack(deliveryId);
    }

    public void ack(String deliveryId) {
        requireAccepted(answer(deliveryId, null));
    }

    public void nack(String deliveryId, Exception error) {
        requireAccepted(answer(deliveryId, error));
    }

    /** Returns a delivery without counting an attempt. */
    public void release(String deliveryId) {
        remove(deliveryId).release();
        flow.pump();
    }

    public void extendTimeout(String deliveryId) {
        find(deliveryId).extendTimeout();
    }

    /**
     * Acknowledges a delivery, or counts a failed attempt if {@code error} is not null.
     *
     * @return false if the delivery is stale, in which case the event will be delivered again
     */
    public boolean answer(String deliveryId, @Nullable Exception error) {
        Delivery<byte[]> delivery = remove(deliveryId);
        boolean isAccepted = error == null ? delivery.ack() : delivery.nack(error);
        flow.pump();
        return isAccepted;
    }

    private Delivery<byte[]> remove(String deliveryId) {
        Delivery<byte[]> sent = find(deliveryId);
        unacknowledged.remove(deliveryId);
        unacknowledgedBytes -= sent.event().pointer().length();
        return sent;
    }

    private Delivery<byte[]> find(String deliveryId) {
        Delivery<byte[]> sent = unacknowledged.get(deliveryId);
        if (sent == null) {
            throw ProblemException.badField(
                    PeerMessage.DELIVERY,
                    deliveryId.startsWith(deliveryPrefix)
                            ? "has already been answered; send ack or nack only once for each delivery"
                            : "does not belong to this membership; unacknowledged events are delivered again, with a"
                                    + " new ID, after each join");
        }
        return sent;
    }

    private static void requireAccepted(boolean isAccepted) {
        if (!isAccepted) {
            throw ProblemException.badField(
                    PeerMessage.DELIVERY,
                    "is stale because the reader's session was interrupted; the event will be delivered again");
        }
    }

    /** Starts the grace period after the connection has been lost. */
    public void onConnectionLost() {
        isDisconnected = true;
        stopWatching.run();
        context.owner().setTimer(Math.min(GRACE_MILLIS, sessionTimeout.toMillis()), timer -> leave());
    }

    /** Leaves the group. Other members receive the unacknowledged events. */
    public void leave() {
        if (!hasLeft) {
            hasLeft = true;
            stopWatching.run();
            flow.cancel();
            endHandler.run();
        }
    }

    @Override
    public @Nullable Channel channel() {
        return peer.channel();
    }

    @Override
    public Future<Void> awaitQuota() {
        return peer.awaitQuota();
    }

    @Override
    public int lengthOf(EncodedEvent event) {
        return event.message == null ? 0 : event.message.length();
    }

    @Override
    public int batchBytes() {
        return peer.batchBytes();
    }

    @Override
    public boolean isFull() {
        return isDisconnected
                || peer.isFull()
                || unacknowledged.size() >= peer.maxPendingEvents()
                || unacknowledgedBytes >= peer.maxPendingBytes();
    }

    @Override
    public Future<Void> onEvent(EncodedEvent event) {
        if (isDisconnected) {
            return Future.succeededFuture();
        }
        MemberPeer.Outgoing message = event.message;
        if (message == null) {
            event.delivery.ack();
            flow.permit(1);
            return Future.succeededFuture();
        }
        if (message.length() > peer.maxEventLength()) {
            event.delivery.nack(HandlerException.permanent(
                    new PeerFailure("the event takes " + message.length() + " characters as JSON, but the limit is "
                            + peer.maxEventLength() + "; read it with a Java client")));
            flow.permit(1);
            return Future.succeededFuture();
        }
        unacknowledged.put(event.deliveryId, event.delivery);
        unacknowledgedBytes += event.delivery.event().pointer().length();
        watchRecall(event.deliveryId, event.delivery);
        return message.sender().get();
    }

    private void watchRecall(String deliveryId, Delivery<?> delivery) {
        delivery.onRecall(() -> context.runOnContext(v -> {
            if (!hasLeft && !isDisconnected && unacknowledged.containsKey(deliveryId)) {
                peer.recall(id, deliveryId);
            }
        }));
    }

    @Override
    public void onEnd() {
        leave();
        peer.respond(PeerMessage.response("ended", id));
    }

    @Override
    public void onFailure(Throwable cause) {
        leave();
        peer.sendError(id, toProblem(cause));
    }

    /** Restates the client's remedies in terms of the peer's protocol. */
    private Throwable toProblem(Throwable cause) {
        String rejoin = peer.joinRequest() + " again";
        if (cause instanceof RejectedException && cause.getCause() instanceof ProblemException denied) {
            return denied;
        } else if (cause instanceof TruncatedException) {
            return new ProblemException(
                    410, cause.getMessage() + "; " + rejoin + " to resume at the oldest available event");
        } else if (cause instanceof ClosedException closed && closed.isReplaced()) {
            return new ProblemException(409, String.valueOf(cause.getMessage()));
        } else if (cause instanceof ProcessingException timeout && timeout.getCause() == null) {
            return new ProblemException(
                    408,
                    "reader was removed from its group because it did not acknowledge event " + timeout.pointer()
                            + " in time; " + rejoin);
        } else if (cause instanceof ProcessingException failed && failed.getCause() instanceof PeerFailure failure) {
            return new ProblemException(
                    422,
                    "the last attempt to process event " + failed.pointer() + " failed: " + failure
                            + "; fix the cause and " + rejoin + ", or set onFailure to skip or deadLetter");
        }
        return cause;
    }
}
