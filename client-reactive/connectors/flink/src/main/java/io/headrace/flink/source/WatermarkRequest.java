/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Set;
import org.apache.flink.api.connector.source.SourceEvent;

/**
 * Sent by the enumerator to ask for a {@link WatermarkReport}.
 *
 * @param streams the streams whose segments the subtask should report
 * @param backlogs the segments for which a {@link BacklogHold} awaits the end of the backlog
 */
record WatermarkRequest(Set<String> streams, Set<String> backlogs) implements SourceEvent {
    private static final long serialVersionUID = 1L;

    WatermarkRequest {
        streams = Set.copyOf(streams);
        backlogs = Set.copyOf(backlogs);
    }
}
