/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Map;
import org.apache.flink.api.connector.source.SourceEvent;

/**
 * Sent by a subtask when it finishes segments. May be lost, or duplicated by the subtask's report after a restart.
 *
 * @param lengths the segment lengths in bytes, by qualified name
 * @param watermarks the final watermark of each segment
 */
record SegmentsFinished(Map<String, Long> lengths, Map<String, SegmentWatermark> watermarks) implements SourceEvent {
    private static final long serialVersionUID = 1L;

    SegmentsFinished {
        lengths = Map.copyOf(lengths);
        watermarks = Map.copyOf(watermarks);
    }
}
