/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A multi-producer queue that passes events to the event loop. Events are linked intrusively, so enqueueing does not
 * allocate. Producer threads contend only with each other.
 */
final class PendingEventQueue {
    /** The most recently offered event, linked to older events. */
    private final AtomicReference<@Nullable PendingEvent> newest = new AtomicReference<>();

    /** The oldest event claimed by the loop, linked to newer events. */
    private @Nullable PendingEvent oldest;

    /**
     * Adds an event. Returns true if it is the first since the last {@link #takeNew}, in which case the caller must
     * wake the loop. Thread-safe.
     */
    boolean offer(PendingEvent event) {
        PendingEvent previous;
        do {
            previous = newest.get();
            event.link(previous);
        } while (!newest.compareAndSet(previous, event));
        return previous == null;
    }

    /** Removes and returns the oldest event, or null if the queue is empty. */
    @Nullable
    PendingEvent poll() {
        PendingEvent event = oldest;
        if (event == null) {
            event = takeNew();
        }
        if (event != null) {
            oldest = event.unlink();
        }
        return event;
    }

    /** Claims all newly offered events and returns them as a linked list, oldest first. Thread-safe. */
    @Nullable
    PendingEvent takeNew() {
        return reverse(newest.getAndSet(null));
    }

    /** Returns whether any claimed events have not been polled yet. */
    boolean hasRemaining() {
        return oldest != null;
    }

    private static @Nullable PendingEvent reverse(@Nullable PendingEvent backwards) {
        PendingEvent forwards = null;
        for (PendingEvent event = backwards; event != null; ) {
            PendingEvent previous = event.unlink();
            event.link(forwards);
            forwards = event;
            event = previous;
        }
        return forwards;
    }
}
