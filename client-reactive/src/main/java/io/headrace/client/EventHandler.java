/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.CompletableSource;
import io.vertx.core.Future;
import java.util.function.Function;

/** Processes the events of a reader group; see {@link GroupReader#handle}. */
@FunctionalInterface
public interface EventHandler<T> {

    /**
     * Starts processing an event. Called on an event loop, so blocking work belongs in the result, for example with
     * {@code subscribeOn}. A client from {@link HeadraceClient#create} calls it on the consumer's Vert.x context or,
     * if Vert.x has a tracer, on a duplicate of that context.
     *
     * @return completes once the event has been processed. An error, like an exception from this method, is a failed
     *     attempt. The result is disposed if it exceeds {@link ConsumerOptions#ackTimeout} or the membership ends.
     */
    CompletableSource handle(Event<T> event) throws Exception;

    /** Adapts a function that returns a Vert.x future. A future cannot be cancelled, so its work should have a timeout. */
    static <T> EventHandler<T> ofFuture(Function<Event<T>, Future<?>> handler) {
        return event -> Completable.fromCompletionStage(handler.apply(event).toCompletionStage());
    }
}
