/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.util.Optional;

/**
 * One attempt to deliver an event to a member of a reader group; see {@link GroupReader#deliveries}. The subscriber
 * must call one of {@link #ack}, {@link #nack} and {@link #release} within {@link ConsumerOptions#ackTimeout}.
 * Deliveries may be acknowledged in any order and from any thread.
 */
public interface Delivery<T> {

    /** Returns the event, with its pointer and record metadata. */
    Event<T> event();

    /** Returns the event's value; see {@link Event#value}. */
    default T value() {
        return event().value();
    }

    /** Returns the attempt number, starting at 1. It includes the failures that previous members have stored. */
    int attempt();

    /**
     * Returns the address of the dead letter that this delivery replays, or empty if the event was read from its stream. If
     * the letter exceeds {@link ReaderOptions#maxValueBytes}, the event also has this address; see {@link DeadLetter#originalOf}.
     */
    default Optional<EventPointer> deadLetter() {
        return Optional.empty();
    }

    /**
     * Marks the event as processed. The acknowledgement is stored within {@link ConsumerOptions#commitInterval}.
     *
     * @return false if the delivery is stale because the membership has ended. The acknowledgement then has no effect,
     *     and the event is delivered again.
     * @throws IllegalStateException if the delivery has already been answered
     */
    boolean ack();

    /**
     * Reports that processing failed. The event is delivered again according to {@link ConsumerOptions#retry}. After the
     * last attempt, {@link ConsumerOptions#onFailure} applies.
     *
     * @param cause the error to report or to record in the dead letter; see also {@link HandlerException}
     * @return false if the delivery is stale; see {@link #ack}
     * @throws IllegalStateException if the delivery has already been answered
     */
    boolean nack(Throwable cause);

    /**
     * Returns an event whose processing has not started. It is delivered again, and no attempt is counted.
     *
     * @return false if the delivery is stale; see {@link #ack}
     * @throws IllegalStateException if the delivery has already been answered
     */
    boolean release();

    /** Restarts this delivery's {@link ConsumerOptions#ackTimeout}. */
    void extendTimeout();

    /**
     * Sets the action to run if the group needs this delivery back, because its segment is moving or the membership has
     * ended. A subscriber that queues deliveries should then {@link #release} it, unless processing has started. The
     * action runs at most once, on the client's event loop or within this call, and must not block.
     */
    void onRecall(Runnable action);
}
