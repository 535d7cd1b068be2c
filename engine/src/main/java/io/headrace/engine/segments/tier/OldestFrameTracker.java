/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.engine.segments.ExtentList;
import io.headrace.engine.segments.Segment;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Tracks the oldest frame that contains a segment's data. This is not always the frame of the first log extent, because
 * a merge places a transaction's data after newer data. Implemented as a sliding-window minimum that visits each extent
 * once.
 *
 * <p>After an out-of-order flush, the result may be too old, but never too new.
 */
final class OldestFrameTracker {
    /** An extent whose frame is older than that of the preceding extent. */
    private record Descent(long offset, long frame) {}

    /** Descents not followed by an older one, ascending by both offset and frame. Usually empty. */
    private final Deque<Descent> descents = new ArrayDeque<>(0);

    /** The offset up to which extents have been scanned. */
    private long scannedTo;

    private long lastFrame;

    /** Returns the oldest frame, or 0 if the segment has no data in the log. */
    long find(Segment segment) {
        ExtentList extents = segment.extents();
        int first = extents == null ? 0 : extents.firstInLog();
        if (extents == null || first == extents.count()) {
            return 0;
        }
        if (scannedTo < segment.length()) {
            scan(extents, Math.max(first, extents.indexOf(scannedTo)));
            scannedTo = segment.length();
        }
        while (!descents.isEmpty() && descents.getFirst().offset <= extents.offset(first)) {
            descents.removeFirst();
        }
        long frame = extents.frame(first);
        return descents.isEmpty() ? frame : Math.min(frame, descents.getFirst().frame);
    }

    private void scan(ExtentList extents, int from) {
        for (int i = extents.firstInLog(from); i < extents.count(); i = extents.firstInLog(i + 1)) {
            long frame = extents.frame(i);
            if (frame < lastFrame) {
                while (!descents.isEmpty() && descents.getLast().frame >= frame) {
                    descents.removeLast();
                }
                descents.addLast(new Descent(extents.offset(i), frame));
            }
            lastFrame = frame;
        }
    }
}
