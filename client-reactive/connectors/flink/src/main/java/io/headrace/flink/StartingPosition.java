/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.io.Serializable;
import java.time.Instant;
import java.util.List;

/**
 * The position at which a source starts reading, unless it is restored from a savepoint or checkpoint. The position is
 * resolved once, at job start; a failed lookup fails the job. Instances are immutable.
 */
public sealed interface StartingPosition extends Serializable {

    /** Starts at the oldest retained data. */
    static StartingPosition earliest() {
        return new Earliest();
    }

    /** Starts at the tail, so that only events written after the job starts are read. */
    static StartingPosition latest() {
        return new Latest();
    }

    /**
     * Starts at the first event that the server received at or after the given time, regardless of writer-reported
     * times. The resolution is one second for recent data. For older data, some earlier events may be included.
     */
    static StartingPosition time(Instant time) {
        return new Time(time);
    }

    /**
     * Starts at the given stream cuts. Streams without a cut start at the oldest retained data.
     *
     * @param cuts at most one cut per stream, in the text format used by all clients and logged at each checkpoint;
     *     validated by {@link HeadraceSourceBuilder#build}
     */
    static StartingPosition cuts(String... cuts) {
        return new Cuts(List.of(cuts));
    }

    /**
     * Starts at the position from which a reader group would resume. Streams that are not in the group start at the
     * oldest retained data. The group is not modified.
     *
     * @param group the group name as {@code scope/name}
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
