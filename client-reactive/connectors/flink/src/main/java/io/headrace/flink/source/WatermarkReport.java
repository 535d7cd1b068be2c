/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Map;
import org.apache.flink.api.connector.source.SourceEvent;

/**
 * Answers a {@link WatermarkRequest}, by qualified segment name.
 *
 * @param readBacklogs the offset in each requested segment whose backlog the subtask has emitted
 * @param isPaused whether Flink has stopped polling the subtask, as watermark alignment does when it is ahead
 */
record WatermarkReport(Map<String, SegmentWatermark> watermarks, Map<String, Long> readBacklogs, boolean isPaused)
        implements SourceEvent {
    private static final long serialVersionUID = 1L;

    WatermarkReport {
        watermarks = Map.copyOf(watermarks);
        readBacklogs = Map.copyOf(readBacklogs);
    }
}
