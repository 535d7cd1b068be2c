/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.feed;

import io.headrace.codecs.record.KeySelection;
import io.headrace.formats.StreamCursor;
import org.jspecify.annotations.Nullable;

/** The events that a subscription currently consumes: its own reader, or its place in a shared feed. */
interface FeedSource {
    enum Status {
        OPEN,
        /** The next event has been discarded. */
        OVERRUN,
        /** All events have been consumed, and the read has ended or {@linkplain #failure failed}. */
        TERMINATED
    }

    /** Returns the next event, or null if none is available. */
    @Nullable
    FeedEvent peek();

    /** Consumes the event that {@link #peek} has returned. */
    void advance();

    /** Allows the source to omit the events of other keys from now on. Every call must pass the same keys. */
    default void select(KeySelection keys) {}

    /**
     * Returns a new cursor before the next event if it is time to account for omitted events, and null otherwise. The source
     * must not be overrun.
     */
    default @Nullable StreamCursor takeProgress() {
        return null;
    }

    Status status();

    @Nullable
    Throwable failure();

    void close();
}
