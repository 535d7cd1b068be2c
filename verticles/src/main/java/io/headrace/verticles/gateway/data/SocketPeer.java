/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.verticles.gateway.data.format.SocketFormat;
import io.headrace.verticles.gateway.data.format.SocketFrame;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Duration;

/** The view of a WebSocket connection used by its request handlers. */
interface SocketPeer {
    /** In-flight bytes charged per controller call, which limits a connection to a few dozen concurrent calls. */
    long CALL_BYTES = 16 << 10;

    SocketFormat format();

    Channel channel();

    /** Returns the batch size per subscription, which shrinks as the peer adds subscriptions. */
    int batchBytes();

    /** Returns whether the write queue is full. */
    boolean isFull();

    /** Sends a frame. The future completes when the socket write succeeds or fails. */
    Future<Void> send(SocketFrame frame);

    default void respond(JsonObject message) {
        var unused = send(format().encode(message));
    }

    /** Responds to a message with an error. */
    void sendError(String id, Throwable cause);

    /** Adjusts the number of published bytes in flight. A negative value releases bytes. */
    void addInFlight(long bytes);

    /** Sets whether a message is waiting for the shared budget. Message handling is suspended while it waits. */
    void setAwaitingCapacity(boolean isWaiting);

    /**
     * Pings the peer while it is idle, and reports once if it stays silent for the given time.
     *
     * @return an action that stops watching
     */
    Runnable watchSilence(Duration timeout, Runnable onSilent);

    /** Counts a controller call as in-flight bytes until it completes. */
    default <T> Future<T> trackCall(Future<T> call) {
        addInFlight(CALL_BYTES);
        return call.onComplete(done -> addInFlight(-CALL_BYTES));
    }
}
