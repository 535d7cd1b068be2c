/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Supplier;

/** Limits the number of streams that are polled or copied at a time. The others take turns. Confined to the event loop. */
final class PollLimiter {
    static final int MAX_RUNNING = 256;

    private final Queue<Supplier<Future<?>>> waiting = new ArrayDeque<>();
    private int running;
    private boolean isStarting;

    /** Starts a poll after those that were submitted earlier. It counts until its future completes. */
    void submit(Supplier<Future<?>> poll) {
        waiting.add(poll);
        start();
    }

    private void start() {
        if (isStarting) {
            return; // reentrant call after synchronous completion; the loop below continues
        }
        isStarting = true;
        try {
            while (running < MAX_RUNNING && !waiting.isEmpty()) {
                Future<?> poll = waiting.remove().get();
                running++;
                poll.onComplete(ended -> {
                    running--;
                    start();
                });
            }
        } finally {
            isStarting = false;
        }
    }
}
