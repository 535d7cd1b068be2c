/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Set;
import org.apache.flink.api.connector.source.SourceEvent;

/** Sent by the enumerator to ask for the {@link WatermarkReport} of a subtask's segments in some streams. */
record WatermarkRequest(Set<String> streams) implements SourceEvent {
    private static final long serialVersionUID = 1L;

    WatermarkRequest {
        streams = Set.copyOf(streams);
    }
}
