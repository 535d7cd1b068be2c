/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.revision;

import io.headrace.client.OverloadedException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;

/** Runs asynchronous actions one at a time, in submission order. Confined to one event loop. */
final class SerialExecutor {
    private static final int MAX_QUEUED = 1000;

    private final Deque<Runnable> queue = new ArrayDeque<>();
    private boolean busy;

    /** Whether {@link #dispatch} is running. Prevents deep recursion when actions complete synchronously. */
    private boolean isDispatching;

    /** Queues an action. Fails with {@link OverloadedException} if the queue is full. */
    <R> Future<R> run(Supplier<Future<R>> action) {
        if (queue.size() >= MAX_QUEUED) {
            return Future.failedFuture(
                    new OverloadedException("too many queued operations (limit " + MAX_QUEUED + ")"));
        }
        Promise<R> promise = Promise.promise();
        queue.add(() -> start(action, promise));
        dispatch();
        return promise.future();
    }

    private void dispatch() {
        if (isDispatching) {
            return;
        }
        isDispatching = true;
        try {
            while (!busy && !queue.isEmpty()) {
                busy = true;
                queue.remove().run();
            }
        } finally {
            isDispatching = false;
        }
    }

    private <R> void start(Supplier<Future<R>> action, Promise<R> promise) {
        Future<R> future;
        try {
            future = action.get();
        } catch (Throwable e) {
            future = Future.failedFuture(e);
        }
        future.onComplete(
                result -> {
                    promise.tryComplete(result);
                    onActionCompleted();
                },
                cause -> {
                    promise.tryFail(cause);
                    onActionCompleted();
                });
    }

    private void onActionCompleted() {
        busy = false;
        dispatch();
    }
}
