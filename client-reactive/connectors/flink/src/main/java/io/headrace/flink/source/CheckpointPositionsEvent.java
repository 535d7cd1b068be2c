/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Map;
import org.apache.flink.api.connector.source.SourceEvent;

/**
 * Reports a subtask's positions at a checkpoint. Used to build the logged stream cuts; delivery is not guaranteed.
 *
 * @param open the offsets of segments being read, by qualified name
 * @param finished the lengths of finished segments, by qualified name
 */
record CheckpointPositionsEvent(long checkpoint, Map<String, Long> open, Map<String, Long> finished)
        implements SourceEvent {
    private static final long serialVersionUID = 1L;

    CheckpointPositionsEvent {
        open = Map.copyOf(open);
        finished = Map.copyOf(finished);
    }
}
