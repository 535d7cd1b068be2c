/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.client.Event;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.formats.ProblemException;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The remote end of a {@link PeerMembership}: a WebSocket or an event bus address. */
public interface MemberPeer {
    /**
     * An event in the peer's representation.
     *
     * @param length the size in bytes or characters
     * @param sender sends the event; the future completes when it no longer occupies memory
     */
    record Outgoing(int length, Supplier<Future<Void>> sender) {}

    /** Combines a message's fields with an event. */
    Outgoing encode(JsonObject message, Event<byte[]> event);

    /** Returns the peer's connection, or null for an event bus peer. */
    @Nullable
    Channel channel();

    /** Returns the owner of the worker's memory, whose account is part of its {@link PoolKey}. */
    default BudgetOwner owner() {
        return ConnectionOwner.of(channel());
    }

    /** Returns a future that completes when the peer's quota allows another batch. */
    Future<Void> awaitQuota();

    /** Returns the batch size per subscription, which shrinks as the peer adds subscriptions. */
    int batchBytes();

    /** Returns the length of the largest event that the peer can decode. A larger event is a permanent failure. */
    default int maxEventLength() {
        return Integer.MAX_VALUE;
    }

    /** Returns whether a crash of the peer shows as a closed connection, so that silence indicates a network problem. */
    default boolean disconnectsOnCrash() {
        return true;
    }

    /** Returns whether the write queue is full. */
    boolean isFull();

    void respond(JsonObject message);

    /** Asks the peer to release a delivery that it has not started. */
    default void recall(String id, String deliveryId) {
        respond(PeerMessage.response("recall", id).put(PeerMessage.DELIVERY, deliveryId));
    }

    /** Tells the peer that an answer had no effect. The membership continues. */
    default void reportStale(String id) {
        sendError(
                id,
                ProblemException.badField(
                        PeerMessage.DELIVERY,
                        "is stale because the reader's session was interrupted; the event will be delivered again"));
    }

    /** Responds to a message with an error. */
    void sendError(String id, Throwable cause);

    /**
     * Pings the peer while it is idle, and reports once if it stays silent for the given time.
     *
     * @return an action that stops watching
     */
    Runnable watchSilence(Duration timeout, Runnable onSilent);
}
