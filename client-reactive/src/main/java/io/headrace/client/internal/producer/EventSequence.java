/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceException;
import io.headrace.client.OutOfSequenceException;
import io.headrace.client.OverloadedException;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriteResult;
import io.headrace.client.internal.write.DurableWrite;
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
    /** An event that has not been acknowledged yet. */
    static final class NumberedEvent implements PendingEvent.Callback {
        final PendingEvent event;

        /** Whether the event may be stored before earlier events with other keys. */
        final boolean isBatched;

        private final Promise<Void> acknowledged = Promise.promise();
        private boolean isStored;
        private WriteResult result = DurableWrite.DUPLICATE;

        NumberedEvent(StreamRecord<byte[]> record, double keylessPosition, boolean isBatched) {
            this.isBatched = isBatched;
            event = PendingEvent.of(record, keylessPosition, this);
            event.markAccepted(System.nanoTime());
        }

        boolean isStored() {
            return isStored;
        }

        @Override
        public boolean needsPointer() {
            return true;
        }

        @Override
        public void onLocated(EventPointer pointer) {
            result = DurableWrite.at(pointer);
        }

        @Override
        public void onDurable(long heldBytes) {
            acknowledged.tryComplete();
        }

        @Override
        public void onFailed(HeadraceException cause) {
            acknowledged.tryFail(cause);
        }
    }

    private final long maxBytes;
    private final NavigableMap<Long, NumberedEvent> pending = new TreeMap<>();
    private RecoveredSequence recovered = RecoveredSequence.upTo(0);
    private long acknowledged;
    private long stored;
    private long highestStored;
    private long accepted;
    private long heldBytes;

    EventSequence(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Initializes the sequence with the progress of previous writers. */
    void beginAfter(RecoveredSequence previous) {
        recovered = previous;
        acknowledged = previous.prefix();
        stored = acknowledged;
        accepted = acknowledged;
        highestStored = previous.highest();
    }

    /** Returns the last acknowledged sequence number, which is at most {@link #stored}. */
    long acknowledged() {
        return acknowledged;
    }

    long highestStored() {
        return highestStored;
    }

    /** Returns whether an event is stored although an earlier one may not be. */
    boolean hasGaps() {
        return highestStored > stored;
    }

    /** Returns the sequence number up to which all events are stored. */
    long stored() {
        return stored;
    }

    /** Returns the last accepted sequence number. */
    long accepted() {
        return accepted;
    }

    /**
     * Accepts all of the consecutive events, or none. Once they are acknowledged, completes with their results.
     */
    Future<List<WriteResult>> accept(long first, List<NumberedEvent> batch) {
        if (first > accepted + 1) {
            return Future.failedFuture(new OutOfSequenceException(
                    "expected sequence number " + (accepted + 1) + ", got " + first, accepted));
        }
        int known = (int) Math.min(batch.size(), accepted + 1 - first);
        List<NumberedEvent> added = batch.subList(known, batch.size());
        OverloadedException error = added.isEmpty() ? null : checkCapacity(heldBytes, added);
        if (error != null) {
            return Future.failedFuture(error);
        }
        added.forEach(this::add);
        NumberedEvent last = pending.get(first + batch.size() - 1);
        Future<Void> done = last == null ? Future.succeededFuture() : last.acknowledged.future();
        return done.map(all -> batch.stream().map(numbered -> numbered.result).toList());
    }

    /** Adds the next event, which remains a duplicate if a previous writer has stored it. */
    private void add(NumberedEvent numbered) {
        accepted++;
        numbered.event.setSequence(accepted);
        heldBytes += numbered.event.heldBytes();
        pending.put(accepted, numbered);
        if (accepted <= highestStored && recovered.contains(accepted, numbered.event.position())) {
            markStored(accepted);
        } else {
            numbered.result = DurableWrite.UNLOCATED;
        }
    }

    static long heldBytes(List<NumberedEvent> batch) {
        return batch.stream().mapToLong(numbered -> numbered.event.heldBytes()).sum();
    }

    /** Returns an exception if adding the events to {@code held} bytes would exceed the in-flight limit, otherwise null. */
    @Nullable
    OverloadedException checkCapacity(long held, List<NumberedEvent> batch) {
        return held == 0 || held + heldBytes(batch) <= maxBytes
                ? null
                : new OverloadedException("in-flight limit of " + maxBytes + " bytes would be exceeded: " + held
                        + " bytes already in flight");
    }

    /** Returns the pending event with the given sequence number. */
    NumberedEvent get(long number) {
        NumberedEvent numbered = pending.get(number);
        if (numbered == null) {
            throw new IllegalStateException(
                    "event " + number + " is not pending (last stored " + stored + ", last accepted " + accepted + ")");
        }
        return numbered;
    }

    /** Marks one pending event as stored. */
    void markStored(long number) {
        get(number).isStored = true;
        highestStored = Math.max(highestStored, number);
        while (stored < accepted && get(stored + 1).isStored) {
            stored++;
        }
    }

    /** Completes all events up to {@code number}, which must be stored. */
    void acknowledge(long number) {
        List<PendingEvent> completed = new ArrayList<>();
        while (acknowledged < number) {
            acknowledged++;
            NumberedEvent numbered = pending.remove(acknowledged);
            if (numbered != null) {
                heldBytes -= numbered.event.heldBytes();
                completed.add(numbered.event);
            }
        }
        completed.forEach(PendingEvent::onDurable);
    }

    boolean isDrained() {
        return pending.isEmpty();
    }

    /** Returns a future that completes when all accepted events are acknowledged. */
    Future<Void> awaitDrained() {
        return isDrained()
                ? Future.succeededFuture()
                : pending.lastEntry().getValue().acknowledged.future();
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
