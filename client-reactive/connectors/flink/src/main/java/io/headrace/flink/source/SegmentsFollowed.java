/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Set;
import org.apache.flink.api.connector.source.SourceEvent;

/** What follows these finished segments is being read, or nothing does: they need not hold back event time any more. */
record SegmentsFollowed(Set<String> segments) implements SourceEvent {
    private static final long serialVersionUID = 1L;

    SegmentsFollowed {
        segments = Set.copyOf(segments);
    }
}
