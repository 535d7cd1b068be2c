/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Position;
import io.headrace.client.Position.SegmentPosition;
import java.util.Map;
import java.util.TreeMap;

/** Tracks the emitted and acknowledged offsets of each segment. */
final class AcknowledgementTracker {
    private final Map<String, Long> emitted = new TreeMap<>();
    private final Map<String, Long> acknowledged = new TreeMap<>();

    void open(String segment, long offset) {
        emitted.put(segment, offset);
        acknowledged.put(segment, offset);
    }

    void close(String segment) {
        emitted.remove(segment);
        acknowledged.remove(segment);
    }

    void onEmitted(String segment, long offset) {
        emitted.put(segment, offset);
    }

    /** Acknowledges all events up to {@code position}, ignoring segments that have since been released. */
    void acknowledge(Position position) {
        acknowledged.replaceAll((segment, offset) -> {
            SegmentPosition segmentPosition = position.segments().get(segment);
            long emittedOffset = emitted.getOrDefault(segment, offset);
            if (segmentPosition == null) {
                return offset;
            }
            return Math.max(
                    offset,
                    segmentPosition.offset() == SegmentPosition.FINISHED
                            ? emittedOffset
                            : Math.min(segmentPosition.offset(), emittedOffset));
        });
    }

    boolean isFullyAcknowledged() {
        return emitted.equals(acknowledged);
    }

    /**
     * Returns the offset at which the next reader resumes if this reader leaves the segment at {@code offset}, which
     * may denote the end of the segment.
     */
    long resumeOffset(String segment, long offset) {
        Long acknowledgedOffset = acknowledged.get(segment);
        return acknowledgedOffset == null || acknowledgedOffset.equals(emitted.get(segment))
                ? offset
                : acknowledgedOffset;
    }
}
