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
    private static final int MAX_WAITING = 1000;

    private final Deque<Runnable> waiting = new ArrayDeque<>();
    private boolean busy;

    /** Whether {@link #next} is running. Prevents deep recursion when actions complete synchronously. */
    private boolean beginning;

    /** Queues an action. Fails with {@link OverloadedException} if the queue is full. */
    <R> Future<R> run(Supplier<Future<R>> action) {
        if (waiting.size() >= MAX_WAITING) {
            return Future.failedFuture(
                    new OverloadedException("too many queued operations (limit " + MAX_WAITING + ")"));
        }
        Promise<R> promise = Promise.promise();
        waiting.add(() -> begin(action, promise));
        next();
        return promise.future();
    }

    private void next() {
        if (beginning) {
            return;
        }
        beginning = true;
        try {
            while (!busy && !waiting.isEmpty()) {
                busy = true;
                waiting.remove().run();
            }
        } finally {
            beginning = false;
        }
    }

    private <R> void begin(Supplier<Future<R>> action, Promise<R> promise) {
        Future<R> begun;
        try {
            begun = action.get();
        } catch (Throwable e) {
            begun = Future.failedFuture(e);
        }
        begun.onComplete(
                result -> {
                    promise.tryComplete(result);
                    end();
                },
                cause -> {
                    promise.tryFail(cause);
                    end();
                });
    }

    private void end() {
        busy = false;
        next();
    }
}
