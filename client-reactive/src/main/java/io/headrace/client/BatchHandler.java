/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.CompletableSource;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;

/** Processes the events of a reader group in batches; see {@link GroupReader#handleBatches}. */
@FunctionalInterface
public interface BatchHandler<T> {

    /**
     * Starts processing a batch, under the rules of {@link EventHandler#handle}.
     *
     * @param events at least one event. Events with the same key are in write order, and must be applied in that order.
     */
    CompletableSource handle(List<Event<T>> events) throws Exception;

    /** Adapts a function that returns a Vert.x future; see {@link EventHandler#ofFuture}. */
    static <T> BatchHandler<T> ofFuture(Function<List<Event<T>>, Future<?>> handler) {
        return events -> Completable.fromCompletionStage(handler.apply(events).toCompletionStage());
    }
}
