/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.member.MemberPeer;
import io.headrace.bridge.protocol.SocketFormat;
import io.headrace.bridge.protocol.SocketFrame;
import io.headrace.client.Event;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;

/** The view of a WebSocket connection used by its request handlers. */
public interface SocketPeer extends MemberPeer {
    SocketFormat format();

    @Override
    Channel channel();

    /** Lets the next frames share a system call; see {@code FlushBatcher.hold}. */
    void holdFlushes();

    /** Sends a frame. The future completes when the frame no longer occupies memory. */
    Future<Void> send(SocketFrame frame);

    @Override
    default void respond(JsonObject message) {
        var unused = send(format().encode(message));
    }

    @Override
    default Outgoing encode(JsonObject message, Event<byte[]> event) {
        SocketFrame frame = format().encodeEvent(message, event);
        return new Outgoing(frame.length(), () -> {
            holdFlushes();
            return send(frame);
        });
    }

    /** Adjusts the number of published bytes in flight. A negative value releases bytes. */
    void addInFlight(long bytes);

    /**
     * Suspends message handling while a message is waiting for the shared budget.
     *
     * @param bytes the decoded size of the message, or 0 once it has been admitted
     */
    void setAwaitingCapacity(long bytes);

    /** Counts a controller call as in-flight bytes until it completes. */
    default <T> Future<T> trackCall(Future<T> call) {
        addInFlight(PeerLimits.CALL_BYTES);
        return call.onComplete(done -> addInFlight(-PeerLimits.CALL_BYTES));
    }
}
