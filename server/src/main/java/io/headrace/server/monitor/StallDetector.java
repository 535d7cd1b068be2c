/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.monitor;

import io.headrace.client.SegmentRange;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Measures how long a reader group that has readers has not advanced in a segment with unread data. Performs no I/O. Not
 * thread-safe.
 */
final class StallDetector {
    private record Segment(StreamName stream, long id) {}

    private record Backlog(SegmentRange range, long sinceNanos) {}

    private Map<Segment, Backlog> backlogs = Map.of();

    /**
     * Records a measurement and returns the longest stall.
     *
     * @param positions the group's cuts, keyed by stream. Unread segments outside them wait for their predecessors.
     */
    Duration observe(boolean hasReaders, List<SegmentRange> unread, Map<String, StreamCut> positions, long nanos) {
        List<SegmentRange> ranges = unread.stream()
                .filter(range -> hasReaders && range.length() > 0)
                .toList();
        // A successor may wait while a sealed segment has unread data. If that one stalls, it is reported itself.
        Set<StreamName> draining = new HashSet<>();
        for (SegmentRange range : ranges) {
            Backlog previous = backlogs.get(segment(range));
            if (isReadable(range, positions) && previous != null && previous.range.toOffset() == range.toOffset()) {
                draining.add(range.stream());
            }
        }
        Map<Segment, Backlog> next = new HashMap<>();
        long longest = 0;
        for (SegmentRange range : ranges) {
            Backlog previous = backlogs.get(segment(range));
            boolean isWaiting = !isReadable(range, positions) && draining.contains(range.stream());
            long since = previous == null || isWaiting || previous.range.fromOffset() != range.fromOffset()
                    ? nanos
                    : previous.sinceNanos;
            next.put(segment(range), new Backlog(range, since));
            longest = Math.max(longest, nanos - since);
        }
        backlogs = next;
        return Duration.ofNanos(longest);
    }

    private static Segment segment(SegmentRange range) {
        return new Segment(range.stream(), range.segmentId());
    }

    private static boolean isReadable(SegmentRange range, Map<String, StreamCut> positions) {
        StreamCut cut = positions.get(range.stream().toString());
        return cut != null && cut.offsets().containsKey(range.segmentId());
    }
}
