/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.history;

import org.jspecify.annotations.Nullable;

/**
 * A single client call.
 *
 * @param part the part of the object that the call accesses; parts are independent and are checked separately
 * @param input the request
 * @param output the response, or null if none was received
 * @param invoked the invocation time; all times in a history are distinct
 * @param returned the response time, or {@link #NEVER} if no response was received, in which case the call may have
 *     taken effect at any later time or not at all
 */
public record Operation<I, O>(
        String part, I input, @Nullable O output, long invoked, long returned) {

    /** The value of {@code returned} for a call without a response. */
    public static final long NEVER = Long.MAX_VALUE;

    public Operation {
        if ((output == null) != (returned == NEVER) || invoked >= returned) {
            throw new IllegalArgumentException(
                    "invalid operation: invoked at " + invoked + ", returned at " + returned + " with " + output);
        }
    }

    boolean isCompleted() {
        return returned != NEVER;
    }
}
