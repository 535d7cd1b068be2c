/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a checkpoint of the enumerator has. The segments that subtasks read are not in it, but in the checkpoints of the subtasks.
 *
 * @param isBegun whether it is known where the job has begun
 * @param ends where reading ends, by id of the segment, for each {@code scope/stream} that was begun; none if it goes on for ever
 * @param sealed the id of one of the last segments, for each {@code scope/stream} that was found sealed
 */
public record SourceState(
        boolean isBegun,
        SortedMap<String, Map<Long, Long>> ends,
        SortedMap<String, Long> sealed,
        List<KnownSegment> segments) {
    public SourceState {
        ends = Collections.unmodifiableSortedMap(new TreeMap<>(ends));
        sealed = Collections.unmodifiableSortedMap(new TreeMap<>(sealed));
        segments = List.copyOf(segments);
    }
}
