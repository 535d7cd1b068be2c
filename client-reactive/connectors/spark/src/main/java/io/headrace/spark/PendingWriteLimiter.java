/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.reactivex.rxjava3.core.Single;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Tracks unacknowledged events and blocks the Spark thread while they exceed {@value #MAX_BYTES} bytes. After a write
 * fails, all further calls throw the first error.
 */
final class PendingWriteLimiter {
    /** Lower than the writer's in-flight limit, so that writes are never rejected. */
    private static final int MAX_BYTES = 8 << 20;

    /** The writer's minimum memory overhead per event. */
    private static final int OVERHEAD_BYTES = 100;

    // Guarded by this.
    private long bytes;
    private @Nullable Throwable failure;

    /** Writes an event, blocking until there is capacity. */
    void write(Single<?> event, long length) throws IOException {
        long cost = length + OVERHEAD_BYTES;
        await(Math.max(0, MAX_BYTES - cost));
        add(cost);
        var unused = event.subscribe(durable -> add(-cost), this::fail);
    }

    /** Waits until all events are durable. */
    void awaitAll() throws IOException {
        await(0);
    }

    private synchronized void await(long maxBytes) throws IOException {
        try {
            while (bytes > maxBytes && failure == null) {
                wait();
            }
        } catch (InterruptedException e) {
            throw InterruptibleCalls.interrupted();
        }
        if (failure != null) {
            throw InterruptibleCalls.wrapFailure(failure);
        }
    }

    private synchronized void add(long delta) {
        bytes += delta;
        if (bytes <= MAX_BYTES / 2) {
            notifyAll();
        }
    }

    private synchronized void fail(Throwable cause) {
        failure = failure == null ? cause : failure;
        notifyAll();
    }
}
