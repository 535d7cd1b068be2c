/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import org.jspecify.annotations.Nullable;

/**
 * Indicates that a consumer stopped because it could not process an event. The group has not advanced past the event,
 * so the next member to read its segment receives it again. The cause is the error of the last attempt, if any.
 */
public final class ProcessingException extends HeadraceException {

    private static final long serialVersionUID = 1L;

    /** Stored as text, because exceptions are serializable and pointers are not. */
    private final String pointer;

    /**
     * Creates an exception whose message names the event.
     *
     * @param problem completes the sentence that begins with the event
     */
    public ProcessingException(EventPointer pointer, String problem, @Nullable Throwable cause) {
        super("event " + pointer + " " + problem, cause);
        this.pointer = pointer.toString();
    }

    /** Returns the event's address, for use with {@link EventReader#fetch}. */
    public EventPointer pointer() {
        return EventPointer.parse(pointer);
    }

    @Override
    public boolean isRetryable() {
        return false;
    }
}
