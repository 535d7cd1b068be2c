/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.reactivex.rxjava3.core.Completable;

/**
 * Creates the stream of a writer that finds it missing. By default, writers call {@link Administration#createStreamOnAppend}.
 * A service that writes on behalf of others can substitute their permissions with {@link WriterOptions#withCreator}.
 */
@FunctionalInterface
public interface StreamCreator {
    /** Creates no streams, whatever the scope's configuration. */
    StreamCreator NEVER = stream -> Completable.error(new NotFoundException("stream " + stream + " does not exist"));

    /**
     * Completes once the stream exists, which also allows the writer to continue in a recreated stream. Fails with
     * {@link NotFoundException} to decline. Retryable failures are retried. Called on an event loop, and also for a sealed
     * stream, which may be about to be deleted.
     */
    Completable create(StreamName stream);
}
