/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Map;
import org.apache.flink.api.connector.source.SourceEvent;

/**
 * A subtask has read segments to their ends. May be lost, or be repeated by what the subtask reports when it starts again.
 *
 * @param lengths by full name, in bytes
 */
record SegmentsFinished(Map<String, Long> lengths) implements SourceEvent {
    private static final long serialVersionUID = 1L;

    SegmentsFinished {
        lengths = Map.copyOf(lengths);
    }
}
