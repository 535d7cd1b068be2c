/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.reactivex.rxjava3.core.Single;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Tracks unacknowledged events and blocks the Spark thread while they exceed {@value #MAX_BYTES} bytes. After a write
 * fails, all further calls throw the first error.
 */
final class Unacknowledged {
    /** Lower than the writer's in-flight limit, so that writes are never rejected. */
    private static final int MAX_BYTES = 8 << 20;

    /** The writer's minimum memory overhead per event. */
    private static final int OVERHEAD_BYTES = 100;

    // Guarded by this.
    private long bytes;
    private @Nullable Throwable failure;

    /** Writes an event, blocking until there is capacity. */
    void write(Single<?> event, int length) throws IOException {
        long held = (long) length + OVERHEAD_BYTES;
        await(Math.max(0, MAX_BYTES - held));
        add(held);
        var unused = event.subscribe(durable -> add(-held), this::fail);
    }

    /** Waits until all events are durable. */
    void awaitAll() throws IOException {
        await(0);
    }

    private synchronized void await(long atMost) throws IOException {
        try {
            while (bytes > atMost && failure == null) {
                wait();
            }
        } catch (InterruptedException e) {
            throw Answers.interrupted();
        }
        if (failure != null) {
            throw Answers.failed(failure);
        }
    }

    private synchronized void add(long more) {
        bytes += more;
        if (bytes <= MAX_BYTES / 2) {
            notifyAll();
        }
    }

    private synchronized void fail(Throwable cause) {
        failure = failure == null ? cause : failure;
        notifyAll();
    }
}
