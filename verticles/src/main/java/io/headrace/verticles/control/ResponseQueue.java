/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.codecs.flow.ByteBudget;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.vertx.core.Future;

/**
 * Sends the responses for one connection, and queues them while too much data is unsent. Queued responses are not yet
 * encoded, because a message that lists all segments of a stream can be several megabytes. The HTTP/2 limit on
 * concurrent calls bounds the queue length. Confined to the listener's event loop.
 */
final class ResponseQueue {
    private static final AttributeKey<ResponseQueue> RESPONSES = AttributeKey.valueOf(ResponseQueue.class, "responses");
    private static final long MAX_UNSENT_BYTES = 1 << 20;

    /** A queued response. It is skipped if the connection closes first. */
    private record QueuedResponse(Channel peer, Runnable response) implements Runnable {
        @Override
        public void run() {
            if (peer.isOpen()) {
                response.run();
            }
        }
    }

    private final Channel peer;
    private final ByteBudget unsent = new ByteBudget(MAX_UNSENT_BYTES);

    private ResponseQueue(Channel peer) {
        this.peer = peer;
    }

    static ResponseQueue of(Channel peer) {
        ResponseQueue queue = peer.attr(RESPONSES).get();
        if (queue == null) {
            queue = new ResponseQueue(peer);
            peer.attr(RESPONSES).set(queue);
        }
        return queue;
    }

    /** Queues a response to be encoded and {@linkplain #trackWrite sent} in order. */
    void add(Runnable response) {
        unsent.reserve(0, new QueuedResponse(peer, response));
    }

    /**
     * Drops the queued response of a cancelled call. Cancelled calls do not count toward the HTTP/2 limit, so their
     * responses would otherwise accumulate.
     */
    void cancel(Runnable response) {
        unsent.cancel(0, new QueuedResponse(peer, response));
    }

    /**
     * Counts written bytes as unsent until the write completes.
     *
     * @param writeFuture completes when the write finishes or the connection closes
     * @return {@code writeFuture}
     */
    Future<Void> trackWrite(long bytes, Future<Void> writeFuture) {
        unsent.reserve(bytes);
        return UnsentBytesLimiter.trackWrite(peer, bytes, writeFuture).onComplete(done -> unsent.release(bytes));
    }
}
