/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.spi.SegmentBounds;
import io.headrace.client.spi.Successor;
import java.util.List;
import java.util.Map;

/**
 * The source's state for the segments in the target's current epoch.
 *
 * @param allBounds the segment bounds, keyed by segment ID; deleted segments are omitted
 * @param successors the successors, keyed by segment ID and fetched after {@code allBounds}; empty if all segments were
 *     open. A source publishes the successors of all replaced segments before it seals any of them.
 */
record SourceSnapshot(Map<Long, SegmentBounds> allBounds, Map<Long, List<Successor>> successors) {
    SourceSnapshot {
        allBounds = Map.copyOf(allBounds);
        successors = Map.copyOf(successors);
    }
}
