/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A position across all segments of a stream.
 *
 * @param offsets the offsets by segment ID; empty if the cut is unbounded. A negative offset marks a segment that is
 *     not yet reached. In client-supplied cuts it marks a fully read segment instead; see {@code StreamCuts.ofClient}
 */
public record StreamCut(SortedMap<Long, Long> offsets) {

    public static final StreamCut UNBOUNDED = new StreamCut(Collections.emptySortedMap());

    public StreamCut {
        offsets = Collections.unmodifiableSortedMap(new TreeMap<>(offsets));
    }

    public static StreamCut of(Map<Long, Long> offsets) {
        return new StreamCut(new TreeMap<>(offsets));
    }

    public boolean isUnbounded() {
        return offsets.isEmpty();
    }
}
