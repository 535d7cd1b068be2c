/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.codecs.name.RoutingKeyHash;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * Balances segments across readers. All group members, regardless of client implementation, apply the same rules
 * independently: lightly loaded readers acquire segments sooner, and heavily loaded readers release them sooner. All
 * functions are pure.
 */
final class SegmentBalancer {
    private static final Duration BASE_DELAY = Duration.ofSeconds(1);

    /**
     * Loads are never exactly equal. Without a tolerance, one surplus segment would move between readers indefinitely.
     */
    private static final double TOLERANCE = 0.05;

    private SegmentBalancer() {}

    /** Returns the delay between a reader's segment acquisitions. A lower load results in a shorter delay. */
    static Duration acquireDelay(GroupState state, String reader) {
        return BASE_DELAY.multipliedBy(Math.max(1, state.assigned().size() - ranking(state, reader)));
    }

    /** Returns the delay between a reader's segment releases. A higher load results in a shorter delay. */
    static Duration releaseDelay(GroupState state, String reader) {
        return BASE_DELAY.multipliedBy(1L + ranking(state, reader));
    }

    /** Returns the interval between progress reports. */
    static Duration reportInterval(GroupState state) {
        return BASE_DELAY.multipliedBy(1L + state.assigned().size());
    }

    /** Returns the number of segments the reader should acquire. */
    static int toAcquire(GroupState state, String reader) {
        int unassigned = state.unassigned().size();
        if (unassigned == 0) {
            return 0;
        }
        int readers = Math.max(1, state.assigned().size());
        int fairShare = Math.round((float) state.segmentCount() / readers);
        int missing = Math.min(unassigned, fairShare - state.segmentsOf(reader).size());
        return Math.max(1, Math.max(unassigned / readers, missing));
    }

    /**
     * Returns the segment to release, or empty if the reader's load is not significantly higher than that of other
     * readers.
     */
    static Optional<String> toRelease(GroupState state, String reader) {
        SortedMap<String, Long> segments = state.segmentsOf(reader);
        double minSize = state.assigned().keySet().stream()
                .mapToDouble(other -> relativeSize(state, other))
                .min()
                .orElse(0);
        double threshold = minSize + Math.max(1, state.unassigned().size()) + TOLERANCE;
        if (segments.size() <= 1 || relativeSize(state, reader) <= threshold) {
            return Optional.empty();
        }
        // Include the reader name in the hash, so that readers do not all prefer the same segments.
        return segments.keySet().stream()
                .max(Comparator.comparingDouble(segment -> RoutingKeyHash.position(reader + '/' + segment)));
    }

    /** Returns the reader's segment count, weighted by its load relative to the highest load. */
    static double relativeSize(GroupState state, String reader) {
        int segments = state.segmentsOf(reader).size();
        if (segments == 0) {
            return 0;
        }
        long maxDistance = state.assigned().entrySet().stream()
                .filter(other -> !other.getValue().isEmpty())
                .mapToLong(other -> distance(state, other.getKey()))
                .max()
                .orElse(GroupState.MIN_DISTANCE);
        return (double) segments * distance(state, reader) / maxDistance;
    }

    private static long distance(GroupState state, String reader) {
        return Math.max(GroupState.MIN_DISTANCE, state.distances().getOrDefault(reader, GroupState.MIN_DISTANCE));
    }

    /** Returns the reader's rank by load, where 0 is the most heavily loaded. */
    private static int ranking(GroupState state, String reader) {
        List<String> bySize = state.assigned().keySet().stream()
                .sorted(Comparator.comparingDouble((String other) -> relativeSize(state, other))
                        .reversed())
                .toList();
        return Math.max(0, bySize.indexOf(reader));
    }
}
