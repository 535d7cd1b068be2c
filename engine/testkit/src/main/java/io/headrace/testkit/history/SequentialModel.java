/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.history;

import org.jspecify.annotations.Nullable;

/** The sequential specification of one part of an object. States are immutable and compared by value. */
public interface SequentialModel<S, I, O> {

    S initial();

    /**
     * Returns the state after a call.
     *
     * @param output the observed output, or null if unknown, in which case the call is assumed to have taken effect
     * @return the next state, or null if the output is impossible in this state, or if the output is unknown and the
     *     call has no observable effect
     */
    @Nullable
    S next(S state, I input, @Nullable O output);
}
