/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.util.Map;
import java.util.Set;
import org.apache.flink.api.connector.source.SourceEvent;

/**
 * Sent by the enumerator to keep a subtask active at a watermark, usually on behalf of segments that have no reader yet. Replaces the
 * previous hold.
 *
 * @param segments the start of each such segment's key range, by qualified name
 * @param millis a lower bound on the time of their events, or {@link Long#MAX_VALUE} to end the hold
 * @param resolved finished segments whose successors are known, so that the subtask need not hold for them by itself
 */
record WatermarkHold(Map<String, Double> segments, long millis, Set<String> resolved) implements SourceEvent {

    static final WatermarkHold NONE = new WatermarkHold(Map.of(), Long.MAX_VALUE, Set.of());

    private static final long serialVersionUID = 1L;

    WatermarkHold {
        segments = Map.copyOf(segments);
        resolved = Set.copyOf(resolved);
    }

    WatermarkHold withResolved(Set<String> finished) {
        return new WatermarkHold(segments, millis, finished);
    }
}
