/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Set;
import org.apache.flink.api.connector.source.SourceEvent;

/** Sent by the enumerator to acknowledge finished segments, so that the subtask can drop them from its state. */
record SegmentsAcknowledged(Set<String> segments) implements SourceEvent {
    private static final long serialVersionUID = 1L;

    SegmentsAcknowledged {
        segments = Set.copyOf(segments);
    }
}
