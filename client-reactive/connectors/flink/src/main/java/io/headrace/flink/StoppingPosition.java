/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.io.Serializable;
import java.time.Instant;
import java.util.List;

/**
 * The position at which a bounded source stops reading. The position is resolved once, at job start; a failed lookup
 * fails the job. Instances are immutable.
 */
public sealed interface StoppingPosition extends Serializable {

    /** Stops at the tail as of job start. */
    static StoppingPosition latest() {
        return new Latest();
    }

    /**
     * Stops before the first event that the server received at or after the given time. A time in the future is
     * equivalent to {@link #latest}.
     */
    static StoppingPosition time(Instant time) {
        return new Time(time);
    }

    /**
     * Stops at the given stream cuts.
     *
     * @param cuts exactly one cut per stream, in text format; validated by {@link HeadraceSourceBuilder#build}
     */
    static StoppingPosition cuts(String... cuts) {
        return new Cuts(List.of(cuts));
    }

    /** See {@link #latest}. */
    record Latest() implements StoppingPosition {}

    /** See {@link #time}. */
    record Time(Instant time) implements StoppingPosition {}

    /** See {@link #cuts}. */
    record Cuts(List<String> cuts) implements StoppingPosition {
        public Cuts {
            cuts = List.copyOf(cuts);
        }
    }
}
