/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;

/**
 * Defers commands that change many rows while row writes to the local disk are backlogged. This throttles their senders
 * to the disk's throughput without delaying other commands.
 *
 * <p>The number of deferred commands is bounded. As with commands waiting for the log, senders account for their
 * memory, so a large backlog slows down the whole node.
 */
final class RowBackPressure {
    private static final int MAX_WAITING = 16_384;

    private record WaitingCommand(Runnable execute, ReplyTo<?> replyTo) {}

    private final BooleanSupplier isBacklogHigh;
    private final Deque<WaitingCommand> waiting = new ArrayDeque<>();

    /** Previously deferred commands, which have priority. */
    private final Deque<WaitingCommand> requeued = new ArrayDeque<>();

    /** @param isBacklogHigh returns whether the backlog of unwritten rows is too large */
    RowBackPressure(BooleanSupplier isBacklogHigh) {
        this.isBacklogHigh = isBacklogHigh;
    }

    /** @param isNew whether the command has just arrived and therefore must not overtake waiting commands */
    boolean mustWait(boolean isNew) {
        return (isNew && !isEmpty()) || isBacklogHigh.getAsBoolean();
    }

    void defer(Runnable execute, ReplyTo<?> replyTo, boolean isNew) {
        if (waiting.size() + requeued.size() < MAX_WAITING) {
            (isNew ? waiting : requeued).addLast(new WaitingCommand(execute, replyTo));
        } else {
            OutputDelivery.deliver(
                    () -> replyTo.notExecuted(MAX_WAITING + " commands are already waiting for the local disk"));
        }
    }

    /** Executes deferred commands in order until the disk is backlogged again. */
    void resume() {
        while (!isEmpty() && !isBacklogHigh.getAsBoolean()) {
            next().execute.run();
        }
    }

    void close(String reason) {
        while (!isEmpty()) {
            ReplyTo<?> replyTo = next().replyTo;
            OutputDelivery.deliver(() -> replyTo.notExecuted(reason));
        }
    }

    private boolean isEmpty() {
        return requeued.isEmpty() && waiting.isEmpty();
    }

    private WaitingCommand next() {
        return (requeued.isEmpty() ? waiting : requeued).removeFirst();
    }
}
