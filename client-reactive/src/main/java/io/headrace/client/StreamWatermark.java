/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.time.Instant;
import java.util.List;

/**
 * Event-time bounds at a stream position, derived from the timestamps passed to {@link EventWriter#noteTime}.
 *
 * @param cut the position
 * @param segments the segments in the cut
 * @param lower the lower time bound for events after the cut
 * @param upper the upper time bound for events before the cut
 */
public record StreamWatermark(StreamCut cut, List<StreamSegment> segments, Instant lower, Instant upper) {
    public StreamWatermark {
        segments = List.copyOf(segments);
    }
}
