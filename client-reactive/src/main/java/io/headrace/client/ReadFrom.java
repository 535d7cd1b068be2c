/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.time.Instant;

/** The start position of an {@link EventReader}. */
public sealed interface ReadFrom {

    /** Starts at the oldest retained data. */
    static ReadFrom earliest() {
        return new Earliest();
    }

    /**
     * Starts at the tail, so only new events are read and a sealed stream yields none. The tail is resolved
     * asynchronously, shortly after subscription.
     */
    static ReadFrom latest() {
        return new Latest();
    }

    /** Starts at the given stream cut, which must belong to the reader's stream. */
    static ReadFrom cut(StreamCut cut) {
        return new Cut(cut);
    }

    /** Resumes after the event with the given {@link Event#position()}. */
    static ReadFrom position(Position position) {
        return new At(position);
    }

    /**
     * Starts at the first event that the server received at or after {@code time}, or at the tail if the time is in the
     * future. Writer timestamps are ignored. Transactional events use their commit time.
     *
     * <p>The precision is one second. For continuously written streams it decreases with age: one minute for the last
     * hour, one hour for the last two days, one day for the last year, and 30 days beyond that. The reader may
     * therefore also receive some older events.
     */
    static ReadFrom time(Instant time) {
        return new Time(time);
    }

    /** See {@link #earliest}. */
    record Earliest() implements ReadFrom {}

    /** See {@link #latest}. */
    record Latest() implements ReadFrom {}

    /** See {@link #cut}. */
    record Cut(StreamCut cut) implements ReadFrom {}

    /** See {@link #position}. */
    record At(Position position) implements ReadFrom {}

    /** See {@link #time}. */
    record Time(Instant time) implements ReadFrom {}
}
