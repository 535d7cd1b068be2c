/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.util.List;

/**
 * Defines the state shared through a {@link StateSynchronizer} and the changes that apply to it. All methods must be
 * pure functions, so that every process computes the same state. They are called on an event loop and must not block.
 *
 * @param <S> the state type, which must be immutable
 * @param <U> the change type, which must be immutable
 */
public interface StateModel<S, U> {

    /** Returns the result of applying a change to a state. */
    S apply(S state, U change);

    /**
     * Returns the serializer for state snapshots. If the state is shared with the Pravega client, deserialization must
     * ignore the trailing bytes that it writes.
     */
    Serializer<S> states();

    /** Returns the serializer for changes. */
    Serializer<U> changes();

    /** Returns the result of applying the changes in order. */
    default S applyAll(S state, List<? extends U> changes) {
        S next = state;
        for (U change : changes) {
            next = apply(next, change);
        }
        return next;
    }
}
