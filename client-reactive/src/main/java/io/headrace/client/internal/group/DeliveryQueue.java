/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.internal.group.DeliveryWindow.Entry;
import io.headrace.client.internal.group.DeliveryWindow.State;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Orders a member's deliverable events. Redeliveries go first, oldest first, because they hold back the position. While
 * all calls fail, they alternate with new events, so that a run of bad events cannot hide that calls work. Performs no I/O.
 * Not thread-safe.
 */
final class DeliveryQueue {

    /** The number of consecutive failures that indicates an outage of the handler's dependency. */
    private static final int OUTAGE_FAILURES = 16;

    private static final Comparator<Entry> READ_ORDER = Comparator.comparingLong(entry -> entry.sequence);

    private final Queue<Entry> undelivered = new ArrayDeque<>();
    private final Queue<Entry> redeliveries = new PriorityQueue<>(READ_ORDER);
    private long nextSequence;
    private long consecutiveFailures;
    private boolean prefersNewEvent;

    /** Numbers the events of all segments in read order. */
    long nextSequence() {
        return nextSequence++;
    }

    void add(Entry entry) {
        (entry.wasDelivered ? redeliveries : undelivered).add(entry);
    }

    boolean isEmpty() {
        return undelivered.isEmpty() && redeliveries.isEmpty();
    }

    /** Returns whether another event should be read before the next {@link #poll}. */
    boolean needsNewEvent() {
        return undelivered.isEmpty() && (prefersNewEvent || redeliveries.isEmpty());
    }

    /**
     * Removes the events for one call, in read order. A batch may continue with the events that wait for one of its own,
     * because it succeeds or fails as a whole. An event that has been delivered before forms its own batch, which isolates
     * a bad event from the others.
     */
    List<Entry> poll(int maxEvents) {
        boolean isNew = isNextNew();
        prefersNewEvent = isOutage() && !isNew;
        if (!isNew || maxEvents == 1) {
            Entry entry = (isNew ? undelivered : redeliveries).poll();
            return entry == null ? List.of() : List.of(entry);
        }
        List<Entry> batch = new ArrayList<>();
        Queue<Entry> successors = new PriorityQueue<>(READ_ORDER);
        while (batch.size() < maxEvents && !(undelivered.isEmpty() && successors.isEmpty())) {
            boolean isSuccessorNext = undelivered.isEmpty()
                    || (!successors.isEmpty() && successors.element().sequence < undelivered.element().sequence);
            Entry entry = (isSuccessorNext ? successors : undelivered).remove();
            batch.add(entry);
            Entry successor = entry.nextWithKey;
            if (successor != null && successor.state == State.WAITING) {
                successors.add(successor);
            }
        }
        batch.sort(READ_ORDER);
        return batch;
    }

    private boolean isNextNew() {
        return redeliveries.isEmpty() || (prefersNewEvent && !undelivered.isEmpty());
    }

    /** Returns the first entry of the next {@link #poll}, or null if there is none. */
    @Nullable
    Entry peek() {
        return (isNextNew() ? undelivered : redeliveries).peek();
    }

    void removeAbandoned() {
        undelivered.removeIf(entry -> entry.state == State.ABANDONED);
        redeliveries.removeIf(entry -> entry.state == State.ABANDONED);
    }

    void onCallSucceeded() {
        consecutiveFailures = 0;
    }

    void onCallFailed() {
        consecutiveFailures++;
    }

    boolean isOutage() {
        return consecutiveFailures >= OUTAGE_FAILURES;
    }
}
