/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.ConflictException;
import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.codecs.name.SegmentName;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.data.format.EventJson;
import io.headrace.verticles.gateway.data.format.ReadPositionFormat;
import io.headrace.verticles.gateway.data.format.SocketFrame;
import io.headrace.verticles.gateway.data.format.SocketMessage;
import io.netty.channel.Channel;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Acts as a regular reader group member on behalf of a WebSocket. An event counts as read once the peer acknowledges
 * it, and another member would resume after that event. The membership briefly outlives a lost connection, so no
 * segments are reassigned if the peer reconnects in time under the same name.
 */
final class SocketMembership implements EventFlow.Sink<SocketMembership.EncodedEvent> {
    /** Delivery pauses at this number of unacknowledged events. */
    private static final int MAX_UNACKNOWLEDGED = 1_000;

    /**
     * Delivery pauses when the unacknowledged positions reach this total length. Each position lists all of the
     * member's segments.
     */
    private static final int MAX_UNACKNOWLEDGED_CHARACTERS = 1 << 20;

    /** Acknowledgement timeout. An unacknowledged event holds back the group's position. */
    private static final long MAX_UNACKNOWLEDGED_MINUTES = 5;

    private static final long RETRY_MILLIS = 50;

    /** How long to wait for a previous reader with the same name to leave the group. */
    static final long MAX_RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** An encoded event with its stream name and serialized position. */
    record EncodedEvent(SocketFrame frame, String stream, String position, EventPointer pointer) {}

    /** The position and send time of an unacknowledged event. */
    private record SentEvent(String position, EventPointer pointer, long nanos) {}

    private final String id;
    private final SocketPeer peer;
    private final Consumer<StreamName> checkStream;
    private final Context context;
    private final LargeEventFetcher largeEvents;
    private final Flowable<Delivery<byte[]>> events;
    private final Runnable endHandler;

    /** Unacknowledged deliveries in order. Filled on the client's event loop. */
    private final Queue<Delivery<byte[]>> deliveries = new ConcurrentLinkedQueue<>();

    private final Deque<SentEvent> unacknowledged = new ArrayDeque<>();

    /** Streams that have passed {@link #checkStream}. */
    private final Set<String> checked = new HashSet<>();

    /** Total length of the positions in {@link #unacknowledged}. */
    private long unacknowledgedCharacters;

    private EventFlow<EncodedEvent> flow;
    private long permits;
    private long retryUntilNanos;
    private boolean isDisconnected;
    private boolean hasLeft;

    /**
     * @param checkStream throws {@link ProblemException} if the peer may not read a stream
     * @param events joins the group on subscription
     * @param endHandler called once when the membership ends
     */
    SocketMembership(
            String id,
            SocketPeer peer,
            Consumer<StreamName> checkStream,
            Context context,
            LargeEventFetcher largeEvents,
            Flowable<Delivery<byte[]>> events,
            Runnable endHandler) {
        this.id = id;
        this.peer = peer;
        this.checkStream = checkStream;
        this.context = context;
        this.largeEvents = largeEvents;
        this.events = events;
        this.endHandler = endHandler;
        this.flow = newFlow();
    }

    private EventFlow<EncodedEvent> newFlow() {
        return new EventFlow<>(context, largeEvents, this::delivery, this);
    }

    private EncodedEvent delivery(Event<byte[]> event) {
        String position = ReadPositionFormat.format(event.position());
        String segment = event.pointer().segment();
        String stream =
                SegmentName.parse(segment).map(SegmentName::scopedStream).orElse(segment);
        JsonObject message =
                SocketMessage.response("event", id).put("stream", stream).put(EventJson.POSITION, position);
        return new EncodedEvent(peer.format().encodeEvent(message, event), stream, position, event.pointer());
    }

    /** Joins the group, retrying while a previous reader with the same name is still leaving. */
    void join(long initialPermits, boolean isLeaving) {
        permits = initialPermits;
        retryUntilNanos = System.nanoTime() + (isLeaving ? MAX_RETRY_NANOS : 0);
        startFlow();
    }

    private void startFlow() {
        flow.permit(permits);
        flow.start(events.doOnNext(deliveries::add).map(Delivery::event));
    }

    void permit(long count) {
        permits += count;
        flow.permit(count);
    }

    void pump() {
        flow.pump();
    }

    /** Acknowledges all events up to and including the given position. */
    void acknowledge(String position) {
        if (unacknowledged.stream().noneMatch(sent -> sent.position.equals(position))) {
            throw ProblemException.badField(EventJson.POSITION, "must identify a delivered, unacknowledged event");
        }
        SentEvent last;
        do {
            last = unacknowledged.remove();
            unacknowledgedCharacters -= last.position.length();
        } while (!last.position.equals(position));
        Delivery<byte[]> delivery;
        do {
            delivery = deliveries.remove();
            delivery.ack();
        } while (!delivery.event().pointer().equals(last.pointer));
        flow.pump();
    }

    /** Ends the membership if the oldest unacknowledged event has timed out as of {@code nowNanos}. */
    void checkAckTimeout(long nowNanos) {
        SentEvent oldest = unacknowledged.peek();
        if (oldest != null && nowNanos - oldest.nanos > TimeUnit.MINUTES.toNanos(MAX_UNACKNOWLEDGED_MINUTES)) {
            leave();
            peer.sendError(
                    id,
                    new ProblemException(
                            408,
                            "reader was removed from its group because it did not acknowledge an event" + " within "
                                    + MAX_UNACKNOWLEDGED_MINUTES + " minutes; join again"));
        }
    }

    /** Marks the connection as lost. */
    void markDisconnected() {
        isDisconnected = true;
    }

    boolean isDisconnected() {
        return isDisconnected;
    }

    /** Leaves the group. Other members resume after the last acknowledged event. */
    void leave() {
        if (!hasLeft) {
            hasLeft = true;
            flow.cancel();
            endHandler.run();
        }
    }

    @Override
    public Channel channel() {
        return peer.channel();
    }

    @Override
    public int lengthOf(EncodedEvent delivery) {
        return delivery.frame.length();
    }

    @Override
    public int batchBytes() {
        return peer.batchBytes();
    }

    @Override
    public boolean isFull() {
        return isDisconnected
                || peer.isFull()
                || unacknowledged.size() >= MAX_UNACKNOWLEDGED
                || unacknowledgedCharacters >= MAX_UNACKNOWLEDGED_CHARACTERS;
    }

    @Override
    public Future<Void> onEvent(EncodedEvent delivery) {
        if (isDisconnected) {
            return Future.succeededFuture();
        }
        // Authorize each stream: the gateway reads with its own credentials, and any member can modify the group state.
        if (checked.add(delivery.stream)) {
            try {
                checkStream.accept(StreamName.of(delivery.stream));
            } catch (ProblemException | IllegalArgumentException e) {
                onFailure(e);
                return Future.succeededFuture();
            }
        }
        unacknowledged.add(new SentEvent(delivery.position, delivery.pointer, System.nanoTime()));
        unacknowledgedCharacters += delivery.position.length();
        return peer.send(delivery.frame);
    }

    @Override
    public void onEnd() {
        leave();
        peer.respond(SocketMessage.response("ended", id));
    }

    @Override
    public void onFailure(Throwable cause) {
        boolean canRetry = System.nanoTime() - retryUntilNanos < 0 && unacknowledged.isEmpty();
        if (cause instanceof ConflictException && canRetry && !hasLeft) {
            context.owner().setTimer(RETRY_MILLIS, timer -> {
                if (!hasLeft) {
                    flow = newFlow();
                    startFlow();
                }
            });
        } else {
            leave();
            peer.sendError(id, withRecoveryHint(cause));
        }
    }

    private static Throwable withRecoveryHint(Throwable cause) {
        return cause instanceof TruncatedException
                ? new ProblemException(410, cause.getMessage() + "; join again to resume at the oldest available event")
                : cause;
    }
}
