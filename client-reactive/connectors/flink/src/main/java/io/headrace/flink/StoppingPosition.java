/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.io.Serializable;
import java.time.Instant;
import java.util.List;

/** Where a bounded job ends. It is looked up once, when the job starts. */
public sealed interface StoppingPosition extends Serializable {

    /** At what is the end when the job starts. */
    static StoppingPosition latest() {
        return new Latest();
    }

    /** Before the first event that the server got at this time or later; if the time is still to come, as {@link #latest}. */
    static StoppingPosition time(Instant time) {
        return new Time(time);
    }

    /**
     * At stream cuts in their text form.
     *
     * @param cuts one for each stream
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
