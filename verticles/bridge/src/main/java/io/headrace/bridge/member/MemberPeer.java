/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.protocol.SocketFormat;
import io.headrace.bridge.protocol.SocketFrame;
import io.headrace.bridge.protocol.SocketMessage;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The remote end of a {@link SocketMembership}: a WebSocket or an event bus address. */
public interface MemberPeer {
    SocketFormat format();

    /** See {@code EventFlow.Sink.channel}. */
    @Nullable
    Channel channel();

    /** See {@code EventFlow.Sink.awaitQuota}. */
    Future<Void> awaitQuota();

    /** Returns the batch size per subscription, which shrinks as the peer adds subscriptions. */
    int batchBytes();

    /** Returns the length of the largest frame that the peer can decode. A larger event is a permanent failure. */
    default int maxFrameLength() {
        return Integer.MAX_VALUE;
    }

    /** Returns whether the write queue is full. */
    boolean isFull();

    /** Sends a frame. The future completes when the frame no longer occupies memory. */
    Future<Void> send(SocketFrame frame);

    default void respond(JsonObject message) {
        var unused = send(format().encode(message));
    }

    /** Asks the peer to release a delivery that it has not started. Only version 2 of the protocol has this message. */
    default void recall(String id, String deliveryId) {
        if (format() == SocketFormat.JSON_V2) {
            respond(SocketMessage.response("recall", id).put(SocketMessage.DELIVERY, deliveryId));
        }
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
