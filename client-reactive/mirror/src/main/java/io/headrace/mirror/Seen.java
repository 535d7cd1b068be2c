/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.Successor;
import java.util.List;
import java.util.Map;

/**
 * What the source has of the segments that are the current ones at the target.
 *
 * @param allBounds by segment id; segments that are gone are missing
 * @param successors by segment id, asked for after {@code allBounds}; empty if all segments were open then. A source tells the
 *     successors of all segments that it replaces before it seals the first of them
 */
record Seen(Map<Long, SegmentBounds> allBounds, Map<Long, List<Successor>> successors) {
    Seen {
        allBounds = Map.copyOf(allBounds);
        successors = Map.copyOf(successors);
    }
}
