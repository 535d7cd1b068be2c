/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.bridge.protocol.SocketFrame;
import io.headrace.bridge.table.ChangeBatch;
import io.headrace.bridge.table.WatchSink;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import java.util.function.Function;

/** Sends the changes of a table watch over a WebSocket, one message for each batch. */
final class SocketWatchSink implements WatchSink {
    private final String id;
    private final SocketPeer peer;
    private final Runnable endHandler;
    private final Function<ChangeBatch, SocketFrame> encoder;

    /** @param endHandler called when the watch fails */
    SocketWatchSink(String id, SocketPeer peer, Runnable endHandler) {
        this.id = id;
        this.peer = peer;
        this.endHandler = endHandler;
        this.encoder = peer.format().changesEncoder(id);
    }

    @Override
    public void onWatching() {
        peer.respond(PeerMessage.response("watching", id));
    }

    @Override
    public Channel channel() {
        return peer.channel();
    }

    @Override
    public boolean isFull() {
        return peer.isFull();
    }

    @Override
    public Future<Void> send(ChangeBatch batch) {
        return peer.send(encoder.apply(batch));
    }

    @Override
    public Future<Void> awaitQuota() {
        return peer.awaitQuota();
    }

    @Override
    public void onFailure(Throwable cause) {
        endHandler.run();
        peer.sendError(id, cause);
    }
}
