/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The enumerator's checkpointed state. Assigned segments are stored in the subtasks' state instead.
 *
 * @param isInitialized whether the starting position has been resolved
 * @param ends the stopping offsets by segment ID for each discovered {@code scope/stream}; the inner maps are empty if
 *     the source is unbounded
 * @param sealed a final segment ID for each sealed {@code scope/stream}
 */
public record SourceState(
        boolean isInitialized,
        SortedMap<String, Map<Long, Long>> ends,
        SortedMap<String, Long> sealed,
        List<KnownSegment> segments) {
    public SourceState {
        ends = Collections.unmodifiableSortedMap(new TreeMap<>(ends));
        sealed = Collections.unmodifiableSortedMap(new TreeMap<>(sealed));
        segments = List.copyOf(segments);
    }
}
