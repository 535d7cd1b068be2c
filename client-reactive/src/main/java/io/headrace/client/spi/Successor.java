/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi;

import io.headrace.client.StreamSegment;
import java.util.List;

/**
 * A segment that replaces one or more segments after scaling.
 *
 * @param predecessors the IDs of all segments that it replaces
 */
public record Successor(StreamSegment segment, List<Long> predecessors) {
    public Successor {
        predecessors = List.copyOf(predecessors);
    }
}
