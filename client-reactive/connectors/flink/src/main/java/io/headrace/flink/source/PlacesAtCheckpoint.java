/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Map;
import org.apache.flink.api.connector.source.SourceEvent;

/**
 * How far a subtask is in a checkpoint. Only for the log: it may be lost.
 *
 * @param open offsets of the segments that it reads, by full name
 * @param finished lengths of those that it has finished
 */
record PlacesAtCheckpoint(long checkpoint, Map<String, Long> open, Map<String, Long> finished) implements SourceEvent {
    private static final long serialVersionUID = 1L;

    PlacesAtCheckpoint {
        open = Map.copyOf(open);
        finished = Map.copyOf(finished);
    }
}
