/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.StreamRecord;
import io.headrace.client.internal.group.DeliveryWindow.Entry;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import org.jspecify.annotations.Nullable;

/** One attempt to deliver an event. Forwards the subscriber's response to the event loop. Thread-safe. */
final class PendingDelivery<T> implements Delivery<T> {

    /** Avoids allocating an atomic object for every event. */
    @SuppressWarnings("rawtypes")
    private static final AtomicIntegerFieldUpdater<PendingDelivery> RESPONSES =
            AtomicIntegerFieldUpdater.newUpdater(PendingDelivery.class, "responses");

    final Entry entry;
    final long deliveredAtNanos;

    private final DeliveryDispatcher<T> dispatcher;
    private final Event<T> event;
    private final int attempt;

    @SuppressWarnings("UnusedVariable") // accessed through RESPONSES
    private volatile int responses;

    private volatile @Nullable Runnable onTimeout;

    PendingDelivery(DeliveryDispatcher<T> dispatcher, Entry entry, Event<T> event, long deliveredAtNanos) {
        this.dispatcher = dispatcher;
        this.entry = entry;
        this.event = event;
        this.attempt = entry.attempts;
        this.deliveredAtNanos = deliveredAtNanos;
    }

    @Override
    public Event<T> event() {
        return event;
    }

    @Override
    public int attempt() {
        return attempt;
    }

    @Override
    public boolean ack() {
        return ack(List.of(), 0);
    }

    /** Acknowledges the event, with the records to commit together with it and their size. */
    boolean ack(List<StreamRecord<ByteBuffer>> output, long outputBytes) {
        markAnswered();
        return dispatcher.respond(this, () -> dispatcher.onProcessed(entry, output, outputBytes));
    }

    @Override
    public boolean nack(Throwable cause) {
        Objects.requireNonNull(cause, "cause");
        markAnswered();
        return dispatcher.respond(this, () -> dispatcher.onFailed(entry, cause));
    }

    private void markAnswered() {
        if (!RESPONSES.compareAndSet(this, 0, 1)) {
            throw new IllegalStateException("attempt " + attempt + " of event " + event.pointer()
                    + " has already been acknowledged; call ack or nack only once for each delivery");
        }
    }

    /** Registers the action that cancels the handler if this attempt times out. */
    void onTimeout(Runnable action) {
        onTimeout = action;
    }

    /** Returns the registered action, or null if the subscriber cannot be interrupted. */
    @Nullable
    Runnable timeoutAction() {
        return onTimeout;
    }

    @Override
    public String toString() {
        return "attempt " + attempt + " of " + event;
    }
}
