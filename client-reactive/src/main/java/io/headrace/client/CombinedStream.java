/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.codecs.record.CombinedRecords;
import java.util.Optional;

/**
 * A stream of records that receives a copy of each event of all other streams in its scope, exactly once and atomically with the append.
 * A copy's key is the name of its stream, so consumers handle the events of each stream in order. See
 * {@link ScopeConfiguration#withCombinedStream}.
 *
 * @param name the name within the scope
 * @param segments the fixed number of segments, 1 to 1,024. Events of different streams have a common order only if it is 1
 */
public record CombinedStream(String name, int segments) {
    /** The header of a copy that holds the key of the original record, if that has one. */
    public static final String ORIGINAL_KEY_HEADER = CombinedRecords.ORIGIN_KEY;

    /**
     * Returns the address of the event of which an event of a combined stream is a copy. Its offset increases within each stream, and
     * its segment changes if that stream is recreated.
     *
     * @return empty if the event is not a copy, or was read without its value
     */
    public static Optional<EventPointer> originOf(Event<?> copy) {
        return copy.header(CombinedRecords.ORIGIN).map(origin -> EventPointer.parse(origin.text()));
    }
}
