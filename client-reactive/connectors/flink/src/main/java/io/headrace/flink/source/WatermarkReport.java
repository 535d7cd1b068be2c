/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Map;
import org.apache.flink.api.connector.source.SourceEvent;

/**
 * Answers a {@link WatermarkRequest}, by qualified segment name.
 *
 * @param readBacklogs the offset in each requested segment whose backlog the subtask has emitted
 */
record WatermarkReport(Map<String, SegmentWatermark> watermarks, Map<String, Long> readBacklogs)
        implements SourceEvent {
    private static final long serialVersionUID = 1L;

    WatermarkReport {
        watermarks = Map.copyOf(watermarks);
        readBacklogs = Map.copyOf(readBacklogs);
    }
}
