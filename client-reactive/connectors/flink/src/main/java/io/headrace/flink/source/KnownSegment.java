/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.List;
import java.util.Optional;

/**
 * The enumerator's checkpointed state for a segment that is not being read.
 *
 * @param split the read position
 * @param predecessors the segments that must finish first, excluding those that are permanently finished
 * @param successors the successors of a finished segment, or empty if not yet looked up
 */
public record KnownSegment(SegmentSplit split, List<String> predecessors, Optional<List<String>> successors) {
    public KnownSegment {
        predecessors = List.copyOf(predecessors);
        successors = successors.map(List::copyOf);
    }
}
