/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.verticles.net.UnsentBytes;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.vertx.core.Future;

/**
 * Sends the responses of one connection, and holds them back while the peer has much to take. Waiting responses are not
 * encoded yet, because a message that names all segments of a stream has some megabytes. HTTP/2 bounds their number, as
 * it bounds the number of calls. Confined to the event loop of the port.
 */
final class ResponseQueue {
    private static final AttributeKey<ResponseQueue> RESPONSES = AttributeKey.valueOf(ResponseQueue.class, "responses");
    private static final long MAX_UNSENT_BYTES = 1 << 20;

    /** A response that is not made if the connection ends before its turn. */
    private record Waiting(Channel peer, Runnable response) implements Runnable {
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

    /** Queues a response, to be encoded and {@linkplain #sent sent} when it is its turn. */
    void add(Runnable response) {
        unsent.reserve(0, new Waiting(peer, response));
    }

    /**
     * Drops a waiting response whose caller has cancelled. Cancelled calls no longer count for the limit of HTTP/2, so
     * their responses would add up.
     */
    void cancel(Runnable response) {
        unsent.cancel(0, new Waiting(peer, response));
    }

    /**
     * Counts bytes that were sent until the peer has taken them.
     *
     * @param taken completes when the peer has taken them, or its connection has ended
     * @return {@code taken}
     */
    Future<Void> sent(long bytes, Future<Void> taken) {
        unsent.reserve(bytes);
        return UnsentBytes.count(peer, bytes, taken).onComplete(done -> unsent.release(bytes));
    }
}
