/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import java.io.Serializable;

/**
 * The event time that a subtask has reached in a segment.
 *
 * @param millis a lower bound on the time of later events, or {@link Long#MIN_VALUE}; at least the subtask's own watermark
 * @param isIdle whether the segment has stopped counting towards the subtask's watermark
 */
record SegmentWatermark(long millis, boolean isIdle) implements Serializable {

    static final SegmentWatermark UNKNOWN = new SegmentWatermark(Long.MIN_VALUE, false);

    private static final long serialVersionUID = 1L;
}
