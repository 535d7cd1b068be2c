/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.InternalSegmentCommand;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.tiering.Callback;
import io.headrace.tiering.StorageException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Queues storage responses until the partition processes them in a turn. If the partition is lost first, their
 * resources are released.
 */
public final class StorageCompletionQueue {
    /** A queued storage response. */
    private record Completion(Consumer<Turn<SegmentCommand, SegmentReply>> handler, Runnable discard) {}

    private final Consumer<SegmentCommand> submitter;
    private final Deque<Completion> pending = new ArrayDeque<>();
    private boolean scheduled;
    private boolean lost;

    public StorageCompletionQueue(Consumer<SegmentCommand> submitter) {
        this.submitter = submitter;
    }

    /**
     * Creates a callback whose result is handled in a turn.
     *
     * @param discard releases the value if the partition is lost before that turn
     */
    <T> Callback<T> callback(
            BiConsumer<T, Turn<SegmentCommand, SegmentReply>> onSuccess,
            BiConsumer<StorageException, Turn<SegmentCommand, SegmentReply>> onFailure,
            Consumer<T> discard) {
        return Callback.of(
                value -> enqueue(new Completion(turn -> onSuccess.accept(value, turn), () -> discard.accept(value))),
                failure -> enqueue(new Completion(turn -> onFailure.accept(failure, turn), () -> {})));
    }

    private void enqueue(Completion completion) {
        if (lost) {
            completion.discard.run();
            return;
        }
        pending.add(completion);
        if (!scheduled) {
            scheduled = true;
            submitter.accept(new InternalSegmentCommand.StorageCompleted());
        }
    }

    public void run(Turn<SegmentCommand, SegmentReply> turn) {
        scheduled = false;
        for (int left = pending.size(); left > 0; left--) {
            pending.remove().handler.accept(turn);
        }
    }

    void onPartitionLost() {
        lost = true;
        pending.forEach(completion -> completion.discard.run());
        pending.clear();
    }
}
