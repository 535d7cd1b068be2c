/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import io.headrace.codecs.flow.LeakHooks;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Blocks until a future completes. Use only on the main thread and the shutdown thread. */
public final class Await {

    private Await() {}

    /**
     * Waits for a future and returns its result.
     *
     * @param operation describes the operation in error messages, such as {@code opening the partitions}
     * @throws StartException if the future fails or the timeout expires
     */
    public static <T> T result(String operation, Future<T> future, Duration timeout) throws InterruptedException {
        try {
            return future.toCompletionStage().toCompletableFuture().get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw new StartException(operation + " failed: " + e.getCause(), e.getCause());
        } catch (TimeoutException e) {
            throw new StartException(operation + " timed out after " + timeout.toSeconds() + " s", e);
        }
    }

    /**
     * Waits for a component to stop.
     *
     * @throws StartException if the future fails or the timeout expires
     */
    public static void stopped(String operation, Future<?> future, Duration timeout) throws InterruptedException {
        result(operation, future, LeakHooks.stopTimeout(timeout));
    }
}
