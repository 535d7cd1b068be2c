/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.loop;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.Supplier;

/**
 * Limits the concurrent calls for the segments of one stream. A connection serves its calls in order, so thousands of them
 * would delay those for all other streams. A failure also fails the calls that have not started, because each would otherwise
 * use up its own deadline. Confined to the event loop.
 */
public final class FanOutLimiter {
    static final int MAX_CALLS = 64;

    private final Queue<Promise<Void>> waiting = new ArrayDeque<>(0);
    private int running;
    private boolean isStarting;

    /** Starts a call in the order of submission, and returns its result. */
    public <T> Future<T> submit(Supplier<Future<T>> call) {
        Promise<Void> turn = Promise.promise();
        Future<T> result = turn.future()
                .compose(started -> Future.succeededFuture()
                        .compose(nothing -> call.get())
                        .andThen(done -> {
                            running--;
                            if (done.failed()) {
                                failWaiting(done.cause());
                            }
                            startWaiting();
                        }));
        waiting.add(turn);
        startWaiting();
        return result;
    }

    public boolean isIdle() {
        return running == 0 && waiting.isEmpty();
    }

    private void failWaiting(Throwable cause) {
        List<Promise<Void>> failed = List.copyOf(waiting);
        waiting.clear();
        failed.forEach(turn -> turn.fail(cause));
    }

    /** Calls that complete at once would otherwise recurse. */
    private void startWaiting() {
        if (!isStarting) {
            isStarting = true;
            while (running < MAX_CALLS && !waiting.isEmpty()) {
                running++;
                waiting.remove().complete();
            }
            isStarting = false;
        }
    }
}
