/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Set;
import org.apache.flink.api.connector.source.SourceEvent;

/** The enumerator knows that these segments are finished, so a subtask may forget them. */
record SegmentsAcknowledged(Set<String> segments) implements SourceEvent {
    private static final long serialVersionUID = 1L;

    SegmentsAcknowledged {
        segments = Set.copyOf(segments);
    }
}
