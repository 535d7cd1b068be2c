/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.host;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.engine.partition.ReplyTo;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;

/** Queues commands until their partition is serving. Bounded by count and by size. */
final class PendingCommandQueue<C, R> {

    private record Entry<C, R>(C command, ReplyTo<? super R> replyTo, long bytes) {}

    private final int maxCommands;
    private final ByteBudget budget;
    private final ToLongFunction<? super C> sizeEstimator;
    private final Deque<Entry<C, R>> queue = new ArrayDeque<>();

    PendingCommandQueue(int maxCommands, long maxBytes, ToLongFunction<? super C> sizeEstimator) {
        this.maxCommands = maxCommands;
        this.budget = new ByteBudget(maxBytes);
        this.sizeEstimator = sizeEstimator;
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    String describeLimits() {
        return maxCommands + " commands or " + budget.limit() + " bytes";
    }

    /** Adds a command. Returns false if the queue is full. */
    boolean offer(C command, ReplyTo<? super R> replyTo) {
        long bytes = sizeEstimator.applyAsLong(command);
        if (queue.size() >= maxCommands || !budget.tryReserve(bytes)) {
            return false;
        }
        queue.addLast(new Entry<>(command, replyTo, bytes));
        return true;
    }

    /**
     * Removes the currently queued commands and passes them to {@code action} in order. Commands added during the call
     * stay queued.
     */
    void drain(BiConsumer<? super C, ReplyTo<? super R>> action) {
        for (int left = queue.size(); left > 0; left--) {
            Entry<C, R> next = queue.removeFirst();
            budget.release(next.bytes);
            action.accept(next.command, next.replyTo);
        }
    }
}
