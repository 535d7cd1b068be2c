/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.Loop;
import java.util.ArrayDeque;
import java.util.UUID;
import java.util.function.UnaryOperator;

/**
 * Applies an owner's updates to the log descriptor sequentially. Each epoch has exactly one owner, so a different epoch
 * in the znode means that this owner has been fenced; otherwise the stored descriptor is a valid base for the next
 * update. Confined to the owner's event loop.
 */
final class OwnedDescriptor {
    private final LogDescriptorStore nodes;
    private final String partition;
    private final Loop loop;
    private final long epoch;
    private final ArrayDeque<Change> waiting = new ArrayDeque<>();

    private LogDescriptorStore.VersionedDescriptor stored;
    private boolean busy;

    private record Change(UnaryOperator<LogDescriptor> edit, Callback<Done> callback) {}

    /** @param stored the current znode content, as written by this owner */
    OwnedDescriptor(
            LogDescriptorStore nodes, String partition, Loop loop, LogDescriptorStore.VersionedDescriptor stored) {
        this.nodes = nodes;
        this.partition = partition;
        this.loop = loop;
        this.stored = stored;
        this.epoch = stored.descriptor().epoch();
    }

    /** Returns the latest descriptor known to be stored. */
    LogDescriptor current() {
        return stored.descriptor();
    }

    /**
     * Applies an edit durably, after all previously submitted edits.
     *
     * @param edit invoked when the update reaches the head of the queue, possibly more than once
     * @param callback fails with FENCED if the log has a new owner, or with UNAVAILABLE if the outcome is unknown
     */
    void update(UnaryOperator<LogDescriptor> edit, Callback<Done> callback) {
        assert loop.inLoop();
        waiting.add(new Change(edit, callback));
        processNext();
    }

    private void processNext() {
        Change change = busy ? null : waiting.peek();
        if (change == null) {
            return;
        }
        busy = true;
        LogDescriptor edited = change.edit().apply(stored.descriptor()).withAttempt(UUID.randomUUID());
        nodes.write(
                partition,
                stored.version(),
                edited,
                Callback.of(
                        outcome -> loop.execute(() -> onWriteResult(outcome)),
                        cause -> loop.execute(() -> onWriteFailed(cause))));
    }

    private void onWriteResult(LogDescriptorStore.WriteResult outcome) {
        if (outcome.stored().descriptor().epoch() != epoch) {
            onWriteFailed(new LogException(
                    LogException.Kind.FENCED,
                    "log " + partition + " at epoch " + epoch + " was fenced by epoch "
                            + outcome.stored().descriptor().epoch()));
            return;
        }
        // If the write was not applied, an earlier write with an unknown outcome took effect late. Reapply the edit on
        // top of it.
        stored = outcome.stored();
        busy = false;
        if (outcome.applied()) {
            Change change = waiting.remove();
            change.callback().done(Done.DONE);
        }
        processNext();
    }

    private void onWriteFailed(Throwable cause) {
        busy = false;
        Change change = waiting.remove();
        change.callback().failed(cause);
        processNext();
    }
}
