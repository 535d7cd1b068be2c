/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.revision;

import io.headrace.client.StateModel;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;

/**
 * Updates that share conditional appends instead of conflicting with each other. Each one has the outcome that it would
 * have had on its own, after the previous ones. Performs no I/O. Not thread-safe.
 */
final class UpdateBatch<S, U> {
    /** An append takes no further updates once it has this size. */
    private static final int TARGET_BYTES = 256 << 10;

    /**
     * One attempt to write the oldest updates.
     *
     * @param changes the serialized changes; if empty, there is nothing to write
     * @param outcomes the result of each update, valid once the changes have been written
     */
    record Plan<S>(List<byte[]> changes, S after, List<Future<S>> outcomes) {}

    private record Update<S, U>(Function<? super S, ? extends List<? extends U>> changes, Promise<S> result) {}

    private final StateModel<S, U> model;
    private final Deque<Update<S, U>> updates = new ArrayDeque<>();

    UpdateBatch(StateModel<S, U> model) {
        this.model = model;
    }

    Future<S> add(Function<? super S, ? extends List<? extends U>> changes) {
        Promise<S> result = Promise.promise();
        updates.add(new Update<>(changes, result));
        return result.future();
    }

    Plan<S> plan(S before) {
        List<byte[]> serialized = new ArrayList<>();
        List<Future<S>> outcomes = new ArrayList<>();
        S state = before;
        long bytes = 0;
        for (Iterator<Update<S, U>> next = updates.iterator(); next.hasNext() && bytes < TARGET_BYTES; ) {
            try {
                List<? extends U> changes = next.next().changes.apply(state);
                if (!changes.isEmpty()) {
                    List<byte[]> own = changes.stream()
                            .map(change -> model.changes().serialize(change))
                            .toList();
                    state = model.applyAll(state, changes);
                    serialized.addAll(own);
                    bytes += own.stream().mapToLong(change -> change.length).sum();
                }
                outcomes.add(Future.succeededFuture(state));
            } catch (RuntimeException e) {
                outcomes.add(Future.failedFuture(e));
            }
        }
        return new Plan<>(serialized, state, outcomes);
    }

    void complete(Plan<S> written) {
        written.outcomes.forEach(outcome -> updates.remove().result.handle(outcome));
    }

    void fail(Throwable cause) {
        updates.forEach(update -> update.result.fail(cause));
    }
}
