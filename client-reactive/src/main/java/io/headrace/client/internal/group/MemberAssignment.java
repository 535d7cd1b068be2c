/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.internal.group.GroupRecord.AcquireSegment;
import io.headrace.client.internal.group.GroupRecord.CompleteSegment;
import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import io.headrace.client.internal.group.GroupRecord.PassCheckpoint;
import io.headrace.client.internal.group.GroupRecord.ReleaseSegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The segments that a member owns. Decides which to acquire, release and complete; see {@link SegmentBalancer} for the
 * rules. Confined to the event loop.
 */
final class MemberAssignment {

    /** After this time, a member takes unassigned segments beyond its quota, because their taker may have failed. */
    private static final Duration UNCLAIMED_TIMEOUT = Duration.ofSeconds(1);

    /** The members of a large group react later, and their appends take turns. */
    private static final Duration UNCLAIMED_TIMEOUT_PER_MEMBER = Duration.ofMillis(20);

    private static final class OwnedSegment {
        boolean isFinished;
        boolean isReleasing;

        /** Null until the segment is finished and its successors have been resolved. */
        @Nullable
        Map<String, FutureSegment> successors;
    }

    private final String id;
    private final EventDispatcher<?> dispatcher;
    private final Random random;
    private final BiConsumer<String, Consumer<Map<String, FutureSegment>>> successorResolver;
    private final SortedMap<String, OwnedSegment> owned = new TreeMap<>();

    /** When each unassigned segment was first observed. */
    private final Map<String, Long> unassignedSinceNanos = new TreeMap<>();

    /** The earliest times for the next acquisition and release under the Pravega client's rules. */
    private long acquireAtNanos;

    private long releaseAtNanos;

    /** @param successorResolver resolves the successors of a finished segment and passes them to the callback */
    MemberAssignment(
            String id,
            EventDispatcher<?> dispatcher,
            Random random,
            long nanos,
            BiConsumer<String, Consumer<Map<String, FutureSegment>>> successorResolver) {
        this.id = id;
        this.dispatcher = dispatcher;
        this.random = random;
        this.successorResolver = successorResolver;
        this.acquireAtNanos = nanos;
        this.releaseAtNanos = nanos;
    }

    /** Opens and closes segments to match the state, which contains the member's last update. */
    void reconcile(GroupState state, long nanos) {
        SortedMap<String, Long> assigned = state.segmentsOf(id);
        for (String segment : List.copyOf(owned.keySet())) {
            if (!assigned.containsKey(segment)) {
                boolean wasReleased = Objects.requireNonNull(owned.remove(segment)).isReleasing;
                dispatcher.close(segment);
                acquireAtNanos = wasReleased ? nanos + acquireDelayNanos(state) : nanos;
            }
        }
        if (assigned.size() > owned.size()) {
            acquireAtNanos = nanos + acquireDelayNanos(state);
            assigned.forEach((segment, offset) -> {
                if (!owned.containsKey(segment)) {
                    open(state, segment, offset);
                }
            });
        }
        unassignedSinceNanos.keySet().retainAll(state.unassigned().keySet());
        state.unassigned().keySet().forEach(segment -> unassignedSinceNanos.putIfAbsent(segment, nanos));
    }

    private long acquireDelayNanos(GroupState state) {
        return SegmentBalancer.hasOnlySessions(state)
                ? 0
                : SegmentBalancer.acquireDelay(state, id).toNanos();
    }

    private void open(GroupState state, String name, long offset) {
        OwnedSegment segment = new OwnedSegment();
        owned.put(name, segment);
        // An operator who moves the segment back expects all later events to be repeated.
        SegmentProgress progress =
                offset < state.progressIn(name).offset() ? SegmentProgress.NONE : state.progressIn(name);
        long end = state.ends().getOrDefault(name, Long.MAX_VALUE);
        dispatcher.open(name, state.position(name, offset), end, progress, () -> {
            if (!segment.isReleasing) {
                segment.isFinished = true;
                dispatcher.drain(name, false);
                successorResolver.accept(name, successors -> segment.successors = successors);
            }
        });
    }

    /**
     * Starts draining the segments that other members should take, or all segments during a reset.
     *
     * @param isAtCheckpoint whether the member is about to pass a checkpoint
     */
    void shedSurplus(GroupState state, boolean isAtCheckpoint, long nanos) {
        if (state.updating()) {
            owned.keySet().stream().filter(this::mayRelease).forEach(this::release);
            return;
        }
        if (!SegmentBalancer.hasOnlySessions(state)) {
            if (isAtCheckpoint && nanos - releaseAtNanos >= 0 && releasingCount() == 0) {
                SegmentBalancer.toRelease(state, id).filter(this::mayRelease).ifPresent(segment -> {
                    release(segment);
                    releaseAtNanos =
                            nanos + SegmentBalancer.releaseDelay(state, id).toNanos();
                });
            }
            return;
        }
        // A member that has yet to pass a checkpoint cannot acquire segments. A single segment is never a surplus.
        if (owned.size() > 1 && state.checkpoints().waiting().isEmpty()) {
            long surplus = owned.size() - releasingCount() - SegmentBalancer.quota(state, id);
            if (surplus > 0) {
                shuffled(owned.keySet().stream().filter(this::mayRelease).toList()).stream()
                        .limit(surplus)
                        .forEach(this::release);
            }
        }
    }

    /** A finished segment is released only if processing its remaining events could take long. */
    private boolean mayRelease(String name) {
        OwnedSegment segment = owned.get(name);
        return segment != null
                && !segment.isReleasing
                && !(segment.isFinished && (dispatcher.needsCheckpoints() || dispatcher.isDrained(name)));
    }

    private void release(String name) {
        Objects.requireNonNull(owned.get(name)).isReleasing = true;
        dispatcher.drain(name, true);
    }

    private long releasingCount() {
        return owned.values().stream().filter(segment -> segment.isReleasing).count();
    }

    /** Returns whether a segment is waiting to drain before it can be released or completed. */
    boolean isDraining() {
        return owned.entrySet().stream()
                .anyMatch(entry -> (entry.getValue().isReleasing || entry.getValue().successors != null)
                        && !dispatcher.isDrained(entry.getKey()));
    }

    boolean hasSegmentsToComplete() {
        return owned.keySet().stream().anyMatch(this::mayComplete);
    }

    private boolean mayComplete(String name) {
        OwnedSegment segment = Objects.requireNonNull(owned.get(name));
        return !segment.isReleasing && segment.successors != null && dispatcher.isDrained(name);
    }

    /**
     * Adds the due completions, releases and acquisitions. The member must have passed all pending checkpoints, which
     * would otherwise omit or repeat the segments.
     */
    void addChanges(GroupUpdate update, long nanos) {
        // The change of one segment does not affect another's offset or progress.
        GroupState before = update.state();
        boolean hasReleased = false;
        for (Map.Entry<String, OwnedSegment> entry : owned.entrySet()) {
            String name = entry.getKey();
            if (mayComplete(name)) {
                update.add(new CompleteSegment(
                        id,
                        name,
                        before.position(name, 0).range(),
                        Objects.requireNonNull(entry.getValue().successors)));
            } else if (entry.getValue().isReleasing && dispatcher.isDrained(name)) {
                addProgress(update, changedProgress(before, List.of(name)));
                update.add(new ReleaseSegment(id, name, processedOffset(before, name)));
                hasReleased = true;
            }
        }
        // Reacquiring a segment in the same update would leave it open but stopped.
        if (!hasReleased && !update.state().updating() && !dispatcher.isFinishing()) {
            acquirable(update.state(), nanos).forEach(segment -> acquire(update, segment, before.progressIn(segment)));
        }
    }

    /** An acquisition clears the segment's progress, so a member that honors the progress stores it again. */
    private void acquire(GroupUpdate update, String segment, SegmentProgress stored) {
        SegmentProgress progress = dispatcher.inherit(stored);
        update.add(new AcquireSegment(id, segment));
        if (!progress.isEmpty()) {
            addProgress(update, Map.of(segment, progress));
        }
    }

    void addProgress(GroupUpdate update, Map<String, SegmentProgress> progress) {
        if (!progress.isEmpty()) {
            update.add(PassCheckpoint.commit(id, Map.of(), progress));
        }
    }

    /** Returns whether a commit would change the given state. */
    boolean hasUnstoredProgress(GroupState state) {
        return !state.segmentsOf(id).isEmpty()
                && !(processedOffsets(state).equals(state.segmentsOf(id))
                        && state.lastRead()
                                .entrySet()
                                .containsAll(reportedOffsets(state).entrySet())
                        && changedProgress(state).isEmpty());
    }

    /** Returns the progress in the assigned segments that the given state does not contain yet. */
    Map<String, SegmentProgress> changedProgress(GroupState state) {
        return changedProgress(state, state.segmentsOf(id).keySet());
    }

    private Map<String, SegmentProgress> changedProgress(GroupState state, Collection<String> segments) {
        Map<String, SegmentProgress> changed = new TreeMap<>();
        int maxEntries = SegmentProgress.maxEntries(Math.max(1, state.lastRead().size()));
        for (String segment : segments) {
            if (owned.containsKey(segment)) {
                SegmentProgress progress = dispatcher.progress(segment, maxEntries);
                if (!progress.equals(state.progressIn(segment))) {
                    changed.put(segment, progress);
                }
            }
        }
        return changed;
    }

    private List<String> acquirable(GroupState state, long nanos) {
        if (state.unassigned().isEmpty()) {
            return List.of();
        }
        // Shuffle, because in name order the last segments would starve while others move between readers.
        List<String> unassigned = shuffled(List.copyOf(state.unassigned().keySet()));
        if (!SegmentBalancer.hasOnlySessions(state)) {
            return nanos - acquireAtNanos >= 0
                    ? unassigned.subList(0, SegmentBalancer.toAcquire(state, id))
                    : List.of();
        }
        Duration timeout = UNCLAIMED_TIMEOUT.plus(
                UNCLAIMED_TIMEOUT_PER_MEMBER.multipliedBy(state.assigned().size()));
        long unclaimed = unassigned.stream()
                .filter(segment -> nanos - unassignedSinceNanos.getOrDefault(segment, nanos) >= timeout.toNanos())
                .count();
        int missing = SegmentBalancer.quota(state, id) - state.segmentsOf(id).size();
        return unassigned.stream()
                .sorted(Comparator.comparingLong(segment -> unassignedSinceNanos.getOrDefault(segment, nanos) - nanos))
                .limit(Math.max(unclaimed, missing))
                .toList();
    }

    private List<String> shuffled(List<String> segments) {
        List<String> copy = new ArrayList<>(segments);
        Collections.shuffle(copy, random);
        return copy;
    }

    /** Returns the offsets at which other members would resume the segments that are assigned in the given state. */
    SortedMap<String, Long> processedOffsets(GroupState state) {
        SortedMap<String, Long> offsets = new TreeMap<>(state.segmentsOf(id));
        offsets.replaceAll((segment, stored) -> owned.containsKey(segment) ? processedOffset(state, segment) : stored);
        return offsets;
    }

    /** The stored offset is ahead of the dispatcher between a commit decision and the commit of its transaction. */
    private long processedOffset(GroupState state, String segment) {
        long stored = state.segmentsOf(id).getOrDefault(segment, 0L);
        long processed = dispatcher.processedOffset(segment);
        return stored == SegmentPosition.FINISHED || processed == SegmentPosition.FINISHED
                ? SegmentPosition.FINISHED
                : Math.max(stored, processed);
    }

    /** Returns the member's progress in the segments that are assigned in the given state. */
    SortedMap<String, Long> reportedOffsets(GroupState state) {
        SortedMap<String, Long> offsets = new TreeMap<>(state.segmentsOf(id));
        offsets.replaceAll(
                (segment, stored) -> owned.containsKey(segment) ? dispatcher.reportedOffset(segment) : stored);
        return offsets;
    }
}
