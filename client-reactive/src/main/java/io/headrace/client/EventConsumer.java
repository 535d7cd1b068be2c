/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.reactivex.rxjava3.core.Completable;

/**
 * A running member of a reader group; see {@link GroupReader#handle}. Its methods take effect when they are called,
 * without a subscription. Thread-safe.
 *
 * <p>A consumer is closed together with its client. With a client from {@link HeadraceClient#create}, it is also closed
 * when the verticle that started it is undeployed.
 */
public interface EventConsumer {

    /** Starts no further calls until {@link #resume}. The consumer remains a member, and keeps its share of the segments. */
    void pause();

    /** Continues after {@link #pause}. Has no effect after {@link #close}. */
    void resume();

    /** Restarts the {@link ConsumerOptions#ackTimeout} of the call that is processing an event, if there is one. */
    void extendTimeout(Event<?> event);

    /**
     * Starts no further calls, waits for those in progress, stores the progress and leaves the group. A call that fails
     * in the meantime does not count as an attempt. Idempotent.
     *
     * @return completes once the consumer has left, or if it had already ended. Fails with {@link ProcessingException}
     *     if a call exceeds {@link ConsumerOptions#drainTimeout}; that call is disposed, and its event delivered again.
     *     Fails with {@link UnavailableException} if leaving takes another 15 seconds. A handler must not wait for it.
     */
    Completable close();

    /**
     * Completes when the consumer has been closed or the group has reached its end, or fails with the error that ended
     * the consumer. Disposing the result does not stop the consumer.
     */
    Completable completion();
}
