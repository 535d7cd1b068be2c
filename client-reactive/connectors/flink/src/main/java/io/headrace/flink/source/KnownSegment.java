/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.List;
import java.util.Optional;

/**
 * What a checkpoint of the enumerator has of a segment that no subtask reads.
 *
 * @param split how far it was read
 * @param predecessors segments that have to be finished first, as far as they are not finished for good
 * @param successors of a finished segment; empty if nobody has asked for them yet
 */
public record KnownSegment(SegmentSplit split, List<String> predecessors, Optional<List<String>> successors) {
    public KnownSegment {
        predecessors = List.copyOf(predecessors);
        successors = successors.map(List::copyOf);
    }
}
