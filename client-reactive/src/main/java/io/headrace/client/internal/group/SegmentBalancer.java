/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.codecs.name.RoutingKeyHash;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;

/**
 * The rules by which each member independently balances the group's segments. If all members have sessions, each one
 * moves directly to its {@link #quota}. Otherwise they follow the Pravega client's rules, because its readers do: lightly
 * loaded readers acquire segments sooner, and heavily loaded readers release one segment per checkpoint. All functions
 * are pure.
 */
final class SegmentBalancer {
    private static final Duration BASE_DELAY = Duration.ofSeconds(1);

    /**
     * Loads are never exactly equal. Without a tolerance, one surplus segment would move between readers indefinitely.
     */
    private static final double TOLERANCE = 0.05;

    /** The number of values just above the minimum distance that heartbeats cycle through; see {@link #nextDistance}. */
    private static final int IDLE_DISTANCES = 20;

    private SegmentBalancer() {}

    /** Returns whether all members have sessions, and therefore balance by {@link #quota}. */
    static boolean hasOnlySessions(GroupState state) {
        return state.assigned().keySet().stream().allMatch(MemberId::hasSession);
    }

    /**
     * Returns the number of segments that a member should own. Quotas differ by at most one, and the members that own
     * the most segments get the larger ones, so that as few segments as possible move.
     */
    static int quota(GroupState state, String reader) {
        int owned = state.segmentsOf(reader).size();
        long rank = state.assigned().entrySet().stream()
                .filter(other -> other.getValue().size() > owned
                        || (other.getValue().size() == owned && other.getKey().compareTo(reader) < 0))
                .count();
        int readers = state.assigned().size();
        int segments = state.segmentCount();
        return segments / readers + (rank < segments % readers ? 1 : 0);
    }

    /**
     * Returns the distance for a member's next heartbeat, which always differs from the previous one. The Pravega client
     * balances by the ratio of distances. It reports the current time once it has read an event, and the minimum until
     * then, so a member reports the same as those readers to keep a mixed group balanced.
     */
    static long nextDistance(GroupState state, String reader, long millis) {
        long previous = distance(state, reader);
        OptionalLong others = state.assigned().keySet().stream()
                .filter(other ->
                        !MemberId.hasSession(other) && !state.segmentsOf(other).isEmpty())
                .mapToLong(other -> distance(state, other))
                .max();
        if (others.isPresent() && others.getAsLong() == GroupState.MIN_DISTANCE) {
            return GroupState.MIN_DISTANCE + (previous + 1) % IDLE_DISTANCES;
        }
        return Math.max(previous + 1, millis);
    }

    /** Returns the time of a member's last heartbeat on its own clock, if the heartbeat contains it. */
    static Optional<Instant> heartbeatTime(GroupState state, String reader) {
        long distance = distance(state, reader);
        return distance < GroupState.MIN_DISTANCE + IDLE_DISTANCES
                ? Optional.empty()
                : Optional.of(Instant.ofEpochMilli(distance));
    }

    /** Returns the delay between a reader's segment acquisitions. A lower load results in a shorter delay. */
    static Duration acquireDelay(GroupState state, String reader) {
        return BASE_DELAY.multipliedBy(Math.max(1, state.assigned().size() - ranking(state, reader)));
    }

    /** Returns the delay between a reader's segment releases. A higher load results in a shorter delay. */
    static Duration releaseDelay(GroupState state, String reader) {
        return BASE_DELAY.multipliedBy(1L + ranking(state, reader));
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
                        .mapToDouble(other -> weightedSize(state, other))
                        .min()
                        .orElse(0)
                / maxDistance(state);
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
        return weightedSize(state, reader) / maxDistance(state);
    }

    private static double weightedSize(GroupState state, String reader) {
        return (double) state.segmentsOf(reader).size() * distance(state, reader);
    }

    private static long maxDistance(GroupState state) {
        return state.assigned().entrySet().stream()
                .filter(other -> !other.getValue().isEmpty())
                .mapToLong(other -> distance(state, other.getKey()))
                .max()
                .orElse(GroupState.MIN_DISTANCE);
    }

    private static long distance(GroupState state, String reader) {
        return Math.max(GroupState.MIN_DISTANCE, state.distances().getOrDefault(reader, GroupState.MIN_DISTANCE));
    }

    /** Returns the reader's rank by load, where 0 is the most heavily loaded. */
    private static int ranking(GroupState state, String reader) {
        Comparator<String> heaviestFirst = Comparator.comparingDouble((String other) -> -weightedSize(state, other))
                .thenComparing(Comparator.naturalOrder());
        return (int) state.assigned().keySet().stream()
                .filter(other -> heaviestFirst.compare(other, reader) < 0)
                .count();
    }
}
