/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.reactivex.rxjava3.core.CompletableSource;

/** Processes the events of a reader group; see {@link GroupReader#handle}. */
@FunctionalInterface
public interface EventHandler<T> {

    /**
     * Starts processing an event. Called on an event loop, so blocking work belongs in the result, for example with
     * {@code subscribeOn}. A client from {@link HeadraceClient#create} calls it on the subscriber's Vert.x context or,
     * if Vert.x has a tracer, on a duplicate of that context.
     *
     * @return completes once the event has been processed. An error, like an exception from this method, is a failed
     *     attempt. The result is disposed if it exceeds {@link ConsumerOptions#ackTimeout} or the membership ends.
     */
    CompletableSource handle(Event<T> event) throws Exception;
}
