/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A lock-free multi-producer, single-consumer queue of replies from partitions to one connection. Each request has
 * exactly one reply, so the connection's in-flight requests bound the queue length.
 */
final class AnswerQueue {

    /** The outcome of a request. An instance can be enqueued only once. */
    abstract static class Answer {
        private @Nullable Answer next;

        /** Sends the reply to the peer. Called on the connection's event loop. */
        abstract void deliver();

        /** Releases the reply's resources after the connection has closed. Called on any thread. */
        abstract void discard();
    }

    private static final Answer CLOSED = new Answer() {
        @Override
        void deliver() {}

        @Override
        void discard() {}
    };

    /** The top of a stack, with the newest reply first. */
    private final AtomicReference<@Nullable Answer> newest = new AtomicReference<>();

    /** Adds a reply, or discards it if the queue is closed. Returns true if the consumer must be woken up. */
    boolean add(Answer answer) {
        while (true) {
            Answer head = newest.get();
            if (head == CLOSED) {
                answer.discard();
                return false;
            }
            answer.next = head;
            if (newest.compareAndSet(head, answer)) {
                return head == null;
            }
        }
    }

    /**
     * Removes and delivers all replies, preserving each producer's order.
     *
     * @param failed receives any exception thrown by a delivery; the remaining replies are still delivered
     */
    void deliverAll(Consumer<RuntimeException> failed) {
        Answer taken = newest.get();
        while (taken != null && taken != CLOSED && !newest.compareAndSet(taken, null)) {
            taken = newest.get();
        }
        if (taken == CLOSED) {
            return;
        }
        for (Answer answer = reverse(taken); answer != null; ) {
            Answer following = answer.next;
            answer.next = null;
            deliver(answer, failed);
            answer = following;
        }
    }

    private void deliver(Answer answer, Consumer<RuntimeException> failed) {
        if (isClosed()) {
            answer.discard();
            return;
        }
        try {
            answer.deliver();
        } catch (RuntimeException e) {
            failed.accept(e);
        }
    }

    boolean isClosed() {
        return newest.get() == CLOSED;
    }

    /** Discards all queued replies and any that are added later. */
    void close() {
        Answer answer = newest.getAndSet(CLOSED);
        while (answer != null) {
            Answer following = answer.next;
            answer.discard();
            answer = following;
        }
    }

    private static @Nullable Answer reverse(@Nullable Answer newestFirst) {
        Answer oldestFirst = null;
        for (Answer answer = newestFirst; answer != null; ) {
            Answer following = answer.next;
            answer.next = oldestFirst;
            oldestFirst = answer;
            answer = following;
        }
        return oldestFirst;
    }
}
