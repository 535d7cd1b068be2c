/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.StreamRecord;
import io.headrace.client.internal.group.DeliveryWindow.Entry;
import io.headrace.client.internal.loop.ClientLoop;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to deliver an event or a batch. Forwards the subscriber's response to the event loop. Thread-safe.
 *
 * <p>A delivery may wait in the queue of another thread. A handler call and a recall therefore compete for it, and only one
 * of them succeeds.
 */
final class PendingDelivery<T> implements Delivery<T> {

    private static final int OFFERED = 0;
    private static final int STARTED = 1;
    private static final int ANSWERED = 2;

    /** Takes the place of the recall action once the delivery has been recalled. */
    @SuppressWarnings("UnnecessaryLambda") // compared by identity
    private static final Runnable RECALLED = () -> {};

    // The updaters avoid allocating atomic objects for every event.
    @SuppressWarnings("rawtypes")
    private static final AtomicIntegerFieldUpdater<PendingDelivery> STATE =
            AtomicIntegerFieldUpdater.newUpdater(PendingDelivery.class, "state");

    @SuppressWarnings("rawtypes")
    private static final AtomicReferenceFieldUpdater<PendingDelivery, Runnable> ON_RECALL =
            AtomicReferenceFieldUpdater.newUpdater(PendingDelivery.class, Runnable.class, "onRecall");

    final List<Entry> entries;
    final List<Event<T>> events;
    final long deliveredAtNanos;

    private final DeliveryDispatcher<T> dispatcher;
    private final int attempt;

    private volatile int state;
    private volatile @Nullable Runnable onRecall;

    /** The time from the delivery to the start of the call, or to the last extension. */
    private volatile long extensionNanos;

    /** Published by the change to {@link #STARTED}. */
    private @Nullable Runnable onTimeout;

    PendingDelivery(DeliveryDispatcher<T> dispatcher, List<Entry> entries, List<Event<T>> events, long nanos) {
        this.dispatcher = dispatcher;
        this.entries = entries;
        this.events = events;
        this.attempt = entries.get(0).failures + 1;
        this.deliveredAtNanos = nanos;
    }

    @Override
    public Event<T> event() {
        return events.get(0);
    }

    @Override
    public int attempt() {
        return attempt;
    }

    @Override
    public Optional<EventPointer> deadLetter() {
        return Optional.ofNullable(entries.get(0).replay).map(Replay::letter);
    }

    /**
     * Claims this delivery for a handler call. Returns it to the dispatcher instead if no call may start now.
     *
     * @param timeoutAction cancels the call
     */
    boolean tryStart(Runnable timeoutAction) {
        long nanos = dispatcher.nanoTime();
        if (!dispatcher.mayStartCall(nanos)) {
            withdraw();
            return false;
        }
        extensionNanos = nanos - deliveredAtNanos;
        onTimeout = timeoutAction;
        return STATE.compareAndSet(this, OFFERED, STARTED);
    }

    /** Takes the delivery back from a handler, unless its call has started. */
    void withdraw() {
        if (STATE.compareAndSet(this, OFFERED, ANSWERED)) {
            dispatcher.respond(this, () -> dispatcher.onWithdrawn(entries));
        }
    }

    /** Asks a subscriber to release the delivery. */
    void recall() {
        Runnable action = ON_RECALL.getAndSet(this, RECALLED);
        if (action != null && state != ANSWERED) {
            ClientLoop.invokeSafely(Runnable::run, action);
        }
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public void onRecall(Runnable action) {
        Runnable previous = onRecall;
        if ((previous == RECALLED || !ON_RECALL.compareAndSet(this, previous, action)) && state != ANSWERED) {
            action.run();
        }
    }

    @Override
    public boolean ack() {
        return ack(List.of(), 0);
    }

    /** Acknowledges the event, with the records to commit together with it and their size. */
    boolean ack(List<StreamRecord<ByteBuffer>> output, long outputBytes) {
        boolean isAccepted = answer(() -> dispatcher.onAcknowledged(entries, output, outputBytes));
        if (!isAccepted) {
            dispatcher.logStaleAcknowledgement(event().pointer());
        }
        return isAccepted;
    }

    @Override
    public boolean nack(Throwable cause) {
        Objects.requireNonNull(cause, "cause");
        return answer(() -> dispatcher.onFailed(entries, cause));
    }

    @Override
    public boolean release() {
        return answer(() -> dispatcher.onReleased(entries));
    }

    private boolean answer(Runnable response) {
        if (STATE.getAndSet(this, ANSWERED) == ANSWERED) {
            throw new IllegalStateException("attempt " + attempt + " of event " + event().pointer()
                    + " has already been acknowledged; call ack, nack or release only once for each delivery");
        }
        return dispatcher.respond(this, response);
    }

    @Override
    public void extendTimeout() {
        extensionNanos = dispatcher.nanoTime() - deliveredAtNanos;
    }

    boolean isOverdue(long nanos, Duration timeout) {
        return state != ANSWERED && nanos - deliveredAtNanos - extensionNanos > timeout.toNanos();
    }

    /** Cancels the handler call, if it has started. */
    void timeOut() {
        if (state == STARTED) {
            Objects.requireNonNull(onTimeout).run();
        }
    }

    @Override
    public String toString() {
        return "attempt " + attempt + " of " + event();
    }
}
