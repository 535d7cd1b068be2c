/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.ConflictException;
import io.headrace.client.Event;
import io.headrace.client.Position;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.codecs.name.SegmentName;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.data.format.EventJson;
import io.headrace.verticles.gateway.data.format.Places;
import io.headrace.verticles.gateway.data.format.SocketFrame;
import io.headrace.verticles.gateway.data.format.SocketMessage;
import io.netty.channel.Channel;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.processors.PublishProcessor;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Acts as a regular reader group member on behalf of a WebSocket. An event counts as read once the peer acknowledges
 * it, and another member would resume after that event. The membership briefly outlives a lost connection, so no
 * segments are reassigned if the peer reconnects in time under the same name.
 */
final class SocketMembership implements EventFlow.Sink<SocketMembership.Delivery> {
    /** Delivery pauses at this number of unacknowledged events. */
    private static final int MAX_UNACKNOWLEDGED = 1_000;

    /**
     * Delivery pauses when the unacknowledged positions reach this total length. Each position lists all of the
     * member's segments.
     */
    private static final int MAX_UNACKNOWLEDGED_CHARACTERS = 1 << 20;

    /** Acknowledgement timeout. An unacknowledged event blocks the next checkpoint, and therefore all members. */
    private static final long MAX_UNACKNOWLEDGED_MINUTES = 5;

    private static final long RETRY_MILLIS = 50;

    /** How long to wait for a previous reader with the same name to leave the group. */
    static final long MAX_RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** An encoded event with its stream name and serialized position. */
    record Delivery(SocketFrame frame, String stream, String place) {}

    /** The position and send time of an unacknowledged event. */
    private record Sent(String place, long nanos) {}

    private final String id;
    private final SocketPeer peer;
    private final Consumer<StreamName> checkStream;
    private final Context context;
    private final LargeEvents large;
    private final Function<Flowable<Position>, Flowable<Event<byte[]>>> events;
    private final Runnable whenEnded;
    private final PublishProcessor<Position> acknowledged = PublishProcessor.create();
    private final Deque<Sent> unacknowledged = new ArrayDeque<>();

    /** Streams that have passed {@link #checkStream}. */
    private final Set<String> checked = new HashSet<>();

    /** Total length of the positions in {@link #unacknowledged}. */
    private long unacknowledgedCharacters;

    private EventFlow<Delivery> flow;
    private long permits;
    private long retryUntilNanos;
    private boolean isLost;
    private boolean isOver;

    /**
     * @param checkStream throws {@link ProblemException} if the peer may not read a stream
     * @param events creates the member's event flow from a flow of acknowledged positions
     * @param whenEnded called once when the membership ends
     */
    SocketMembership(
            String id,
            SocketPeer peer,
            Consumer<StreamName> checkStream,
            Context context,
            LargeEvents large,
            Function<Flowable<Position>, Flowable<Event<byte[]>>> events,
            Runnable whenEnded) {
        this.id = id;
        this.peer = peer;
        this.checkStream = checkStream;
        this.context = context;
        this.large = large;
        this.events = events;
        this.whenEnded = whenEnded;
        this.flow = newFlow();
    }

    private EventFlow<Delivery> newFlow() {
        return new EventFlow<>(context, large, this::delivery, this);
    }

    private Delivery delivery(Event<byte[]> event) {
        String place = Places.of(event.position());
        String segment = event.pointer().segment();
        String stream =
                SegmentName.parse(segment).map(SegmentName::scopedStream).orElse(segment);
        JsonObject message =
                SocketMessage.answer("event", id).put("stream", stream).put(EventJson.POSITION, place);
        return new Delivery(peer.format().frame(message, event.value()), stream, place);
    }

    /** Joins the group, retrying while a previous reader with the same name is still leaving. */
    void join(long firstPermits, boolean isLeaving) {
        permits = firstPermits;
        retryUntilNanos = System.nanoTime() + (isLeaving ? MAX_RETRY_NANOS : 0);
        begin();
    }

    private void begin() {
        flow.permit(permits);
        flow.begin(events.apply(acknowledged));
    }

    void permit(long more) {
        permits += more;
        flow.permit(more);
    }

    void pump() {
        flow.pump();
    }

    /** Acknowledges all events up to and including the given position. */
    void acknowledge(String place) {
        if (unacknowledged.stream().noneMatch(sent -> sent.place.equals(place))) {
            throw ProblemException.badField(EventJson.POSITION, "must identify a delivered, unacknowledged event");
        }
        Sent last;
        do {
            last = unacknowledged.remove();
            unacknowledgedCharacters -= last.place.length();
        } while (!last.place.equals(place));
        acknowledged.onNext(Places.position(place));
        flow.pump();
    }

    /** Ends the membership if the oldest unacknowledged event has timed out as of {@code nowNanos}. */
    void checkAcknowledged(long nowNanos) {
        Sent oldest = unacknowledged.peek();
        if (oldest != null && nowNanos - oldest.nanos > TimeUnit.MINUTES.toNanos(MAX_UNACKNOWLEDGED_MINUTES)) {
            leave();
            peer.failed(
                    id,
                    new ProblemException(
                            408,
                            "reader was removed from its group because it did not acknowledge an event" + " within "
                                    + MAX_UNACKNOWLEDGED_MINUTES + " minutes; join again"));
        }
    }

    /** Marks the connection as lost. */
    void lost() {
        isLost = true;
    }

    boolean isLost() {
        return isLost;
    }

    /** Leaves the group. Other members resume after the last acknowledged event. */
    void leave() {
        if (!isOver) {
            isOver = true;
            flow.cancel();
            whenEnded.run();
        }
    }

    @Override
    public Channel channel() {
        return peer.channel();
    }

    @Override
    public int lengthOf(Delivery delivery) {
        return delivery.frame.length();
    }

    @Override
    public int batchBytes() {
        return peer.batchBytes();
    }

    @Override
    public boolean isFull() {
        return isLost
                || peer.isFull()
                || unacknowledged.size() >= MAX_UNACKNOWLEDGED
                || unacknowledgedCharacters >= MAX_UNACKNOWLEDGED_CHARACTERS;
    }

    @Override
    public Future<Void> event(Delivery delivery) {
        if (isLost) {
            return Future.succeededFuture();
        }
        // Authorize each stream: the gateway reads with its own credentials, and any member can modify the group state.
        if (checked.add(delivery.stream)) {
            try {
                checkStream.accept(StreamName.of(delivery.stream));
            } catch (ProblemException | IllegalArgumentException e) {
                failed(e);
                return Future.succeededFuture();
            }
        }
        unacknowledged.add(new Sent(delivery.place, System.nanoTime()));
        unacknowledgedCharacters += delivery.place.length();
        return peer.send(delivery.frame);
    }

    @Override
    public void ended() {
        leave();
        peer.answer(SocketMessage.answer("ended", id));
    }

    @Override
    public void failed(Throwable cause) {
        boolean isEarly = System.nanoTime() - retryUntilNanos < 0 && unacknowledged.isEmpty();
        if (cause instanceof ConflictException && isEarly && !isOver) {
            context.owner().setTimer(RETRY_MILLIS, timer -> {
                if (!isOver) {
                    flow = newFlow();
                    begin();
                }
            });
        } else {
            leave();
            peer.failed(id, explained(cause));
        }
    }

    private static Throwable explained(Throwable cause) {
        return cause instanceof TruncatedException
                ? new ProblemException(410, cause.getMessage() + "; join again to resume at the oldest available event")
                : cause;
    }
}
