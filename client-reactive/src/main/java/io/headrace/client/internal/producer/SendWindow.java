/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import io.headrace.client.internal.producer.EventSequence.NumberedEvent;
import io.headrace.client.internal.write.PendingEvent;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.DoubleFunction;

/**
 * Decides which of a producer's events may be sent, and tracks those in flight. Confined to the event loop.
 *
 * @param <S> identifies a segment
 */
final class SendWindow<S> {
    private final EventSequence events;

    /** The sequence numbers in flight, in ascending order. Has no empty queues. */
    private final Map<S, Deque<Long>> inFlight = new HashMap<>();

    private long sent;

    SendWindow(EventSequence events) {
        this.events = events;
    }

    /** Returns the sequence number up to which all events have been sent or were already stored. */
    long sent() {
        return sent;
    }

    boolean isEmpty() {
        return inFlight.isEmpty();
    }

    /** Continues at the first event that is not stored. The window must be empty. */
    void rewind() {
        sent = events.stored();
    }

    /**
     * Passes all events that may be sent now to {@code sender}.
     *
     * @return whether the next event waits only because the session is not parallel
     */
    boolean fill(DoubleFunction<S> routes, boolean isParallel, BiConsumer<S, PendingEvent> sender) {
        for (sent = Math.max(sent, events.stored()); sent < events.accepted(); sent++) {
            NumberedEvent next = events.get(sent + 1);
            if (next.isStored()) {
                continue;
            }
            S segment = routes.apply(next.event.position());
            boolean couldOvertake = inFlight.size() > (inFlight.containsKey(segment) ? 1 : 0);
            if (couldOvertake && !(isParallel && next.isBatched)) {
                return next.isBatched;
            }
            inFlight.computeIfAbsent(segment, first -> new ArrayDeque<>()).add(sent + 1);
            sender.accept(segment, next.event);
        }
        return false;
    }

    /** Records that a segment has stored its events up to {@code last}. */
    void onStored(S segment, long last) {
        Deque<Long> numbers = inFlight.get(segment);
        if (numbers != null) {
            while (!numbers.isEmpty() && numbers.element() <= last) {
                events.markStored(numbers.remove());
            }
            if (numbers.isEmpty()) {
                inFlight.remove(segment);
            }
        }
    }

    /** Records a sealed segment's final number. {@link #rewind} must precede the next {@link #fill}. */
    void onSealed(S segment, long last) {
        onStored(segment, last);
        inFlight.remove(segment);
    }
}
