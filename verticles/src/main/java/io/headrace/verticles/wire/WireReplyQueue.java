/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A lock-free multi-producer, single-consumer queue of replies from partitions to one connection. Each request has
 * exactly one reply, so the connection's in-flight requests bound the queue length.
 */
final class WireReplyQueue {

    /** The outcome of a request. An instance can be enqueued only once. */
    abstract static class QueuedReply {
        private @Nullable QueuedReply next;

        /** Sends the reply to the peer. Called on the connection's event loop. */
        abstract void deliver();

        /** Releases the reply's resources after the connection has closed. Called on any thread. */
        abstract void discard();
    }

    private static final QueuedReply CLOSED = new QueuedReply() {
        @Override
        void deliver() {}

        @Override
        void discard() {}
    };

    /** The top of a stack, with the newest reply first. */
    private final AtomicReference<@Nullable QueuedReply> newest = new AtomicReference<>();

    /** Adds a reply, or discards it if the queue is closed. Returns true if the consumer must be woken up. */
    boolean add(QueuedReply reply) {
        while (true) {
            QueuedReply head = newest.get();
            if (head == CLOSED) {
                reply.discard();
                return false;
            }
            reply.next = head;
            if (newest.compareAndSet(head, reply)) {
                return head == null;
            }
        }
    }

    /**
     * Removes and delivers all replies, preserving each producer's order.
     *
     * @param errorHandler receives any exception thrown by a delivery; the remaining replies are still delivered
     */
    void deliverAll(Consumer<RuntimeException> errorHandler) {
        QueuedReply head = newest.get();
        while (head != null && head != CLOSED && !newest.compareAndSet(head, null)) {
            head = newest.get();
        }
        if (head == CLOSED) {
            return;
        }
        for (QueuedReply reply = reverse(head); reply != null; ) {
            QueuedReply successor = reply.next;
            reply.next = null;
            deliver(reply, errorHandler);
            reply = successor;
        }
    }

    private void deliver(QueuedReply reply, Consumer<RuntimeException> errorHandler) {
        if (isClosed()) {
            reply.discard();
            return;
        }
        try {
            reply.deliver();
        } catch (RuntimeException e) {
            errorHandler.accept(e);
        }
    }

    boolean isClosed() {
        return newest.get() == CLOSED;
    }

    /** Discards all queued replies and any that are added later. */
    void close() {
        QueuedReply reply = newest.getAndSet(CLOSED);
        while (reply != null) {
            QueuedReply successor = reply.next;
            reply.discard();
            reply = successor;
        }
    }

    private static @Nullable QueuedReply reverse(@Nullable QueuedReply newestFirst) {
        QueuedReply oldestFirst = null;
        for (QueuedReply reply = newestFirst; reply != null; ) {
            QueuedReply successor = reply.next;
            reply.next = oldestFirst;
            oldestFirst = reply;
            reply = successor;
        }
        return oldestFirst;
    }
}
