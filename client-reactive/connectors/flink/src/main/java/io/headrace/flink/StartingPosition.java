/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.io.Serializable;
import java.time.Instant;
import java.util.List;

/**
 * Where a job begins to read, if it is not restored from a savepoint or checkpoint. It is looked up once, when the job starts;
 * from then on checkpoints say where to go on.
 */
public sealed interface StartingPosition extends Serializable {

    /** At the oldest data that is left. */
    static StartingPosition earliest() {
        return new Earliest();
    }

    /** At the present end: only events that are written from now on. */
    static StartingPosition latest() {
        return new Latest();
    }

    /**
     * At the first event that the server got at this time or later, whatever times writers have noted. Exact to the second where
     * data is new; of old data, some that is older comes, too.
     */
    static StartingPosition time(Instant time) {
        return new Time(time);
    }

    /**
     * At stream cuts in the text form that all clients share, and that the job logs with each checkpoint. A stream without a cut
     * begins at its oldest data.
     *
     * @param cuts one for a stream at most
     */
    static StartingPosition cuts(String... cuts) {
        return new Cuts(List.of(cuts));
    }

    /**
     * Where the readers of a reader group would go on. A stream that the group does not read begins at its oldest data. The group
     * stays as it is.
     *
     * @param group {@code scope/name}
     */
    static StartingPosition group(String group) {
        return new Group(group);
    }

    /** See {@link #earliest}. */
    record Earliest() implements StartingPosition {}

    /** See {@link #latest}. */
    record Latest() implements StartingPosition {}

    /** See {@link #time}. */
    record Time(Instant time) implements StartingPosition {}

    /** See {@link #cuts}. */
    record Cuts(List<String> cuts) implements StartingPosition {
        public Cuts {
            cuts = List.copyOf(cuts);
        }
    }

    /** See {@link #group}. */
    record Group(String group) implements StartingPosition {}
}
