/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import org.reactivestreams.Publisher;

/**
 * Computes the output for the events of a reader group; see {@link GroupReader#transform}.
 *
 * @param <T> the input type
 * @param <R> the output type
 */
@FunctionalInterface
public interface EventTransformer<T, R> {

    /**
     * Starts transforming an event, under the same rules as {@link EventHandler#handle}. May be called more than once
     * for an event, but only the output of one successful attempt becomes visible.
     *
     * @return emits any number of records, up to {@link ConsumerOptions#maxPendingBytes} in total, and then completes
     */
    Publisher<StreamRecord<R>> transform(Event<T> event) throws Exception;
}
