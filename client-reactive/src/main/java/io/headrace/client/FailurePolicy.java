/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/** Determines what a consumer does with an event after the last attempt to process it has failed. */
public sealed interface FailurePolicy {

    /** Returns the default policy; see {@link Fail}. */
    static FailurePolicy fail() {
        return new Fail();
    }

    /** Returns the policy that drops the event; see {@link Skip}. */
    static FailurePolicy skip() {
        return new Skip();
    }

    /** Returns the policy that moves the event to the given stream; see {@link SendToDeadLetters}. */
    static FailurePolicy deadLetter(StreamName stream) {
        return new SendToDeadLetters(stream);
    }

    /** Fails the consumer with {@link ProcessingException}. The group does not advance past the event. */
    record Fail() implements FailurePolicy {}

    /** Logs a warning and treats the event as processed. */
    record Skip() implements FailurePolicy {}

    /**
     * Writes the event to another stream as a {@link DeadLetter}, and treats it as processed once the write is durable.
     * If the write fails, the consumer fails with {@link ProcessingException} and the group does not advance past the
     * event.
     *
     * @param stream an existing stream with the format {@link StreamFormat#RECORDS} that the group does not read
     */
    record SendToDeadLetters(StreamName stream) implements FailurePolicy {}
}
