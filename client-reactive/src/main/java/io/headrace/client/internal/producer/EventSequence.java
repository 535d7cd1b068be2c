/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import io.headrace.client.HeadraceException;
import io.headrace.client.OutOfSequenceException;
import io.headrace.client.OverloadedException;
import io.headrace.client.StreamRecord;
import io.headrace.client.internal.write.PendingEvent;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Tracks a producer's accepted and stored events by sequence number. Confined to the event loop. */
final class EventSequence {
    /** An event that has not been stored yet. */
    static final class NumberedEvent implements PendingEvent.Callback {
        final PendingEvent event;
        private final Promise<Void> stored = Promise.promise();

        NumberedEvent(StreamRecord<byte[]> record, double keylessPosition) {
            event = PendingEvent.of(record, keylessPosition, this);
            event.markAccepted(System.nanoTime());
        }

        @Override
        public void onDurable(long heldBytes) {
            stored.tryComplete();
        }

        @Override
        public void onFailed(HeadraceException cause) {
            stored.tryFail(cause);
        }
    }

    private final long maxBytes;
    private final NavigableMap<Long, NumberedEvent> pending = new TreeMap<>();
    private long stored;
    private long accepted;
    private long heldBytes;

    EventSequence(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Initializes the sequence with the last previously stored number. */
    void beginAfter(long number) {
        stored = number;
        accepted = number;
    }

    /** Returns the sequence number up to which all events are stored. */
    long stored() {
        return stored;
    }

    /** Returns the last accepted sequence number. */
    long accepted() {
        return accepted;
    }

    /** Accepts an event. Once it is stored, completes with true for a new event or false for a duplicate. */
    Future<Boolean> accept(long number, NumberedEvent numbered) {
        if (number <= stored) {
            return Future.succeededFuture(false);
        }
        NumberedEvent existing = pending.get(number);
        if (existing != null) {
            return existing.stored.future().map(false);
        }
        if (number != accepted + 1) {
            return Future.failedFuture(new OutOfSequenceException(
                    "expected sequence number " + (accepted + 1) + ", got " + number, accepted));
        }
        OverloadedException error = checkCapacity(heldBytes, numbered);
        if (error != null) {
            return Future.failedFuture(error);
        }
        accepted = number;
        heldBytes += numbered.event.heldBytes();
        pending.put(number, numbered);
        return numbered.stored.future().map(true);
    }

    /**
     * Returns an exception if adding the event to {@code held} bytes would exceed the in-flight limit, otherwise null.
     */
    @Nullable
    OverloadedException checkCapacity(long held, NumberedEvent numbered) {
        return held == 0 || held + numbered.event.heldBytes() <= maxBytes
                ? null
                : new OverloadedException("in-flight limit of " + maxBytes + " bytes would be exceeded: " + held
                        + " bytes already in flight");
    }

    /** Returns the pending event with the given sequence number. */
    PendingEvent get(long number) {
        NumberedEvent numbered = pending.get(number);
        if (numbered == null) {
            throw new IllegalStateException(
                    "event " + number + " is not pending (last stored " + stored + ", last accepted " + accepted + ")");
        }
        return numbered.event;
    }

    /** Marks all events up to {@code number} as stored. */
    void acknowledge(long number) {
        List<PendingEvent> acknowledged = new ArrayList<>();
        while (stored < number) {
            stored++;
            NumberedEvent numbered = pending.remove(stored);
            if (numbered != null) {
                heldBytes -= numbered.event.heldBytes();
                acknowledged.add(numbered.event);
            }
        }
        acknowledged.forEach(PendingEvent::onDurable);
    }

    boolean isDrained() {
        return pending.isEmpty();
    }

    /** Returns a future that completes when all accepted events are stored. */
    Future<Void> awaitDrained() {
        return isDrained()
                ? Future.succeededFuture()
                : pending.lastEntry().getValue().stored.future();
    }

    /** Returns the time the oldest pending event was accepted, or the current time if no events are pending. */
    long oldestNanos() {
        return isDrained()
                ? System.nanoTime()
                : pending.firstEntry().getValue().event.acceptedNanos();
    }

    /** Fails all pending events. */
    void fail(HeadraceException cause) {
        List<NumberedEvent> lost = List.copyOf(pending.values());
        pending.clear();
        lost.forEach(numbered -> numbered.event.onFailed(cause));
    }
}
