/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/**
 * One attempt to deliver an event to a member of a reader group; see {@link GroupReader#deliveries}. The subscriber
 * must call either {@link #ack} or {@link #nack} exactly once, within {@link ConsumerOptions#ackTimeout}. Deliveries may
 * be acknowledged in any order and from any thread.
 */
public interface Delivery<T> {

    /** Returns the event, with its pointer and record metadata. */
    Event<T> event();

    /** Returns the event's value; see {@link Event#value}. */
    default T value() {
        return event().value();
    }

    /** Returns the attempt number, starting at 1. The count restarts when the segment moves to another member. */
    int attempt();

    /**
     * Marks the event as processed. The group's position in a segment advances to the first unacknowledged event, and
     * is stored within {@link ConsumerOptions#commitInterval}.
     *
     * @return false if the delivery is stale because the membership has ended. The acknowledgement then has no effect,
     *     and the event is delivered again.
     * @throws IllegalStateException if {@code ack} or {@code nack} has already been called
     */
    boolean ack();

    /**
     * Reports that processing failed. The event is delivered again according to {@link ConsumerOptions#retry}. After the
     * last attempt, {@link ConsumerOptions#onFailure} applies.
     *
     * @param cause the error to report or to record in the dead letter
     * @return false if the delivery is stale; see {@link #ack}
     * @throws IllegalStateException if {@code ack} or {@code nack} has already been called
     */
    boolean nack(Throwable cause);
}
