/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.internal.group.GroupRecord.AcquireSegment;
import io.headrace.client.internal.group.GroupRecord.ReleaseSegment;
import io.headrace.client.internal.group.GroupRecord.UpdateDistance;
import io.headrace.client.internal.revision.StateReplica;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Manages a group member's segment assignment: acquires and releases segments, and reports progress to the group.
 * Confined to the event loop.
 */
final class MemberAssignmentManager {
    private final String id;
    private final GroupMember.Reader reader;
    private final StateReplica<GroupState, GroupRecord> shared;
    private long acquireAt;
    private long releaseAt;
    private long reportAt;
    private SortedMap<String, SegmentPosition> reported = new TreeMap<>();

    MemberAssignmentManager(String id, GroupMember.Reader reader, StateReplica<GroupState, GroupRecord> shared) {
        this.id = id;
        this.reader = reader;
        this.shared = shared;
    }

    /** Clears the acquisition delay, because segments may have become available. */
    void resetAcquireDelay() {
        acquireAt = now();
    }

    /** Returns whether unassigned segments can be acquired now. */
    boolean mayAcquire(GroupState state) {
        return !state.unassigned().isEmpty() && acquireAt <= now();
    }

    boolean mayReport() {
        return reportAt <= now();
    }

    /** Returns the {@link System#nanoTime} at which the next action is due. */
    long nextActionNanos(GroupState state) {
        return state.unassigned().isEmpty() ? reportAt : Math.min(acquireAt, reportAt);
    }

    /** Acquires this reader's share of the unassigned segments and starts reading them. */
    Future<Boolean> acquire() {
        return shared.update(state -> {
                    if (state.checkpoints().nextFor(id).isPresent()) {
                        return List.<GroupRecord>of();
                    }
                    List<GroupRecord> records = new ArrayList<>();
                    // Shuffle, because in name order the last segments would starve while others move between readers.
                    List<String> unassigned = new ArrayList<>(state.unassigned().keySet());
                    Collections.shuffle(unassigned);
                    unassigned.stream()
                            .limit(SegmentBalancer.toAcquire(state, id))
                            .forEach(segment -> records.add(new AcquireSegment(id, segment)));
                    if (!records.isEmpty()) {
                        records.add(distance());
                    }
                    return records;
                })
                .map(state -> {
                    Set<String> openSegments = reader.positions().keySet();
                    state.segmentsOf(id).forEach((segment, offset) -> {
                        if (!openSegments.contains(segment)) {
                            open(state, segment, offset);
                        }
                    });
                    acquireAt = now() + SegmentBalancer.acquireDelay(state, id).toNanos();
                    return true;
                });
    }

    private void open(GroupState state, String segment, long offset) {
        reader.open(segment, state.position(segment, offset), state.ends().getOrDefault(segment, Long.MAX_VALUE));
    }

    /**
     * Releases a segment if other readers have a lower load. Has no effect while another checkpoint is pending, because
     * that checkpoint would omit the segment.
     *
     * @param pinned segments that must not be released
     */
    Future<Void> release(GroupState state, Set<String> pinned) {
        Optional<String> chosen = releaseAt > now()
                ? Optional.empty()
                : SegmentBalancer.toRelease(state, id).filter(segment -> !pinned.contains(segment));
        return chosen.isEmpty() ? Future.succeededFuture() : release(chosen.get());
    }

    private Future<Void> release(String segment) {
        long offset = reader.stop(segment);
        return shared.update(state -> state.checkpoints().nextFor(id).isEmpty()
                                && state.segmentsOf(id).containsKey(segment)
                        ? List.of(new ReleaseSegment(id, segment, offset), distance())
                        : List.<GroupRecord>of())
                .map(state -> {
                    if (state.segmentsOf(id).containsKey(segment)) {
                        open(state, segment, offset);
                        return null;
                    }
                    // Close only after the write, so that the reader can still report its offset if it leaves in
                    // between.
                    reader.close(segment);
                    releaseAt = now() + SegmentBalancer.releaseDelay(state, id).toNanos();
                    acquireAt = now() + SegmentBalancer.acquireDelay(state, id).toNanos();
                    return null;
                });
    }

    /** Reports the reader's position to the group if it has changed. */
    Future<Boolean> report(GroupState state) {
        reportAt = now() + SegmentBalancer.reportInterval(state).toNanos();
        SortedMap<String, SegmentPosition> positions = new TreeMap<>(reader.positions());
        if (positions.equals(reported)) {
            return Future.succeededFuture(true);
        }
        reported = positions;
        return shared.append(List.of(distance())).map(true);
    }

    /**
     * Uses the same load measure as the Pravega client. Reporting the true distance would cause Pravega readers to
     * release all their segments to this reader.
     */
    private UpdateDistance distance() {
        return new UpdateDistance(id, reader.hasRead() ? System.currentTimeMillis() : 0, reader.positions());
    }

    private static long now() {
        return System.nanoTime();
    }
}
