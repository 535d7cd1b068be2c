/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.internal.group.GroupRecord.AcquireSegment;
import io.headrace.client.internal.group.GroupRecord.CompleteSegment;
import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import io.headrace.client.internal.group.GroupRecord.PassCheckpoint;
import io.headrace.client.internal.group.GroupRecord.ReleaseSegment;
import io.headrace.client.internal.group.SegmentProgress.Role;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The segments that a member owns. Decides which to acquire, release and complete; see {@link SegmentBalancer} for the
 * rules. Confined to the event loop.
 */
final class MemberAssignment {

    /** After this time, a member takes unassigned segments beyond its quota, because their taker may have failed. */
    private static final Duration UNCLAIMED_TIMEOUT = Duration.ofSeconds(1);

    /** The members of a large group react later, and their appends take turns. */
    private static final Duration UNCLAIMED_TIMEOUT_PER_MEMBER = Duration.ofMillis(20);

    /** The successors of a finished segment start early if its remaining events take longer than this. */
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(1);

    private final String id;
    private final EventDispatcher<?> dispatcher;
    private final Random random;
    private final LongSupplier clock;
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
            LongSupplier clock,
            BiConsumer<String, Consumer<Map<String, FutureSegment>>> successorResolver) {
        this.id = id;
        this.dispatcher = dispatcher;
        this.random = random;
        this.successorResolver = successorResolver;
        this.clock = clock;
        this.acquireAtNanos = clock.getAsLong();
        this.releaseAtNanos = acquireAtNanos;
    }

    /** Opens and closes segments to match the state, which contains the member's last update. */
    void reconcile(GroupState state, long nanos) {
        SortedMap<String, Long> assigned = state.segmentsOf(id);
        owned.values().forEach(segment -> segment.isEarly &= !assigned.containsKey(segment.name));
        for (OwnedSegment segment : segments(segment -> !isHeld(state, segment))) {
            owned.remove(segment.name);
            owned.values().forEach(other -> other.ancestors.remove(segment));
            dispatcher.close(segment.name);
            acquireAtNanos = segment.isReleasing ? nanos + acquireDelayNanos(state) : nanos;
        }
        assigned.forEach((segment, offset) -> {
            if (!owned.containsKey(segment)) {
                acquireAtNanos = nanos + acquireDelayNanos(state);
                open(state, segment, offset, Set.of());
            }
        });
        waitingSuccessors(state, nanos).forEach((successor, predecessors) -> {
            if (predecessors.stream()
                    .map(name -> owned.get(name))
                    .allMatch(segment -> segment != null && isPassable(segment, nanos))) {
                open(state, successor, 0, predecessors);
            }
        });
        unassignedSinceNanos.keySet().retainAll(state.unassigned().keySet());
        state.unassigned().keySet().forEach(segment -> unassignedSinceNanos.putIfAbsent(segment, nanos));
    }

    Set<String> openSegments() {
        return Collections.unmodifiableSet(owned.keySet());
    }

    private List<OwnedSegment> segments(Predicate<OwnedSegment> filter) {
        return owned.values().stream().filter(filter).toList();
    }

    /** Returns whether a segment belongs to this member in the given state. An early one does until an ancestor is released. */
    private boolean isHeld(GroupState state, OwnedSegment segment) {
        return state.segmentsOf(id).containsKey(segment.name)
                || (segment.isEarly
                        && segment.ancestors.stream()
                                .allMatch(ancestor -> !ancestor.isReleasing || isHeld(state, ancestor)));
    }

    /** Returns the successors that could start early, except for their other predecessors. */
    private Map<String, Set<String>> waitingSuccessors(GroupState state, long nanos) {
        List<OwnedSegment> passable = segments(segment -> isPassable(segment, nanos));
        if (passable.isEmpty()
                || !dispatcher.supportsEarlySuccessors()
                || dispatcher.isFinishing()
                || !SegmentBalancer.hasOnlySessions(state)) {
            return Map.of();
        }
        Map<String, Set<String>> waiting = EarlySuccessors.of(passable, state);
        waiting.keySet().removeAll(owned.keySet());
        return waiting;
    }

    private static boolean isPassable(OwnedSegment segment, long nanos) {
        return segment.successors != null && !segment.isReleasing && nanos - segment.stallsAtNanos >= 0;
    }

    /** Returns whether the successors of a segment will be able to start early without any other change. */
    boolean isAwaitingStall(long nanos) {
        return owned.values().stream()
                .anyMatch(segment -> segment.successors != null && nanos - segment.stallsAtNanos < 0);
    }

    private long acquireDelayNanos(GroupState state) {
        return SegmentBalancer.hasOnlySessions(state)
                ? 0
                : SegmentBalancer.acquireDelay(state, id).toNanos();
    }

    private void open(GroupState state, String name, long offset, Set<String> predecessors) {
        OwnedSegment segment = new OwnedSegment(name);
        segment.isEarly = !predecessors.isEmpty();
        for (OwnedSegment predecessor : segments(other -> predecessors.contains(other.name))) {
            segment.ancestors.add(predecessor);
            segment.ancestors.addAll(predecessor.ancestors);
        }
        owned.put(name, segment);
        // An operator who moves the segment back expects all later events to be repeated.
        SegmentProgress progress =
                offset >= 0 && offset < state.progressIn(name).offset() ? SegmentProgress.NONE : state.progressIn(name);
        long end = state.ends().getOrDefault(name, Long.MAX_VALUE);
        dispatcher.open(name, state.position(name, offset), end, progress, predecessors, () -> {
            if (!segment.isReleasing) {
                segment.isFinished = true;
                dispatcher.drain(name, false);
                successorResolver.accept(name, successors -> {
                    segment.successors = successors;
                    segment.stallsAtNanos = clock.getAsLong() + (segment.isEarly ? 0 : STALL_TIMEOUT.toNanos());
                });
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
            // A Pravega reader could complete a segment of another stream that unblocks the same successors.
            owned.values().stream()
                    .flatMap(segment -> segment.ancestors.stream())
                    .map(ancestor -> ancestor.name)
                    .filter(this::mayRelease)
                    .forEach(this::release);
            if (isAtCheckpoint && nanos - releaseAtNanos >= 0 && releasingCount() == 0) {
                SegmentBalancer.toRelease(state, id).filter(this::mayRelease).ifPresent(segment -> {
                    release(segment);
                    releaseAtNanos =
                            nanos + SegmentBalancer.releaseDelay(state, id).toNanos();
                });
            }
            return;
        }
        // A member that has yet to pass a checkpoint cannot acquire segments.
        if (!state.checkpoints().waiting().isEmpty()) {
            return;
        }
        releaseToCollector(state, nanos);
        // A single segment is never a surplus.
        int count = segments(segment -> !segment.isEarly).size();
        long surplus = count > 1 ? count - releasingCount() - SegmentBalancer.quota(state, id) : 0;
        if (surplus > 0) {
            shuffled(owned.keySet().stream()
                            .filter(segment -> mayRelease(segment) && !EarlySuccessors.isStalled(state, segment))
                            .toList())
                    .stream()
                    .limit(surplus)
                    .forEach(this::release);
        }
    }

    /** Gives up a stream's stalled segments if a successor also waits for another member's. */
    private void releaseToCollector(GroupState state, long nanos) {
        waitingSuccessors(state, nanos).forEach((successor, predecessors) -> {
            boolean waitsForOthers = predecessors.stream()
                    .anyMatch(name -> !owned.containsKey(name)
                            && (!state.isCurrent(name) || EarlySuccessors.isStalled(state, name)));
            if (waitsForOthers
                    && !EarlySuccessors.collector(state, successor).orElse(id).equals(id)) {
                GroupState.inStreamOf(successor, owned).keySet().stream()
                        .filter(name -> mayRelease(name) && EarlySuccessors.isStalled(state, name))
                        .forEach(this::release);
            }
        });
    }

    /** A finished segment is released only if processing its remaining events could take long. */
    private boolean mayRelease(String name) {
        OwnedSegment segment = owned.get(name);
        return segment != null
                && !segment.isEarly
                && !segment.isReleasing
                && !(segment.isFinished && (dispatcher.needsCheckpoints() || dispatcher.isDrained(name)));
    }

    private void release(String name) {
        for (OwnedSegment segment : withDescendants(name)) {
            if (!segment.isReleasing) {
                segment.isReleasing = true;
                dispatcher.drain(segment.name, true);
            }
        }
    }

    private List<OwnedSegment> withDescendants(String name) {
        OwnedSegment root = Objects.requireNonNull(owned.get(name));
        return segments(segment -> segment == root || segment.ancestors.contains(root));
    }

    private long releasingCount() {
        return segments(segment -> segment.isReleasing && !segment.isEarly).size();
    }

    /** Returns whether a segment is waiting to drain before it can be released or completed. */
    boolean isDraining() {
        return owned.entrySet().stream()
                .anyMatch(entry -> (entry.getValue().isReleasing || entry.getValue().successors != null)
                        && !dispatcher.isDrained(entry.getKey()));
    }

    boolean hasSegmentsToComplete(GroupState state) {
        return owned.keySet().stream().anyMatch(segment -> mayComplete(state, segment));
    }

    private boolean mayComplete(GroupState state, String name) {
        OwnedSegment segment = Objects.requireNonNull(owned.get(name));
        return !segment.isEarly
                && !segment.isReleasing
                && segment.successors != null
                && dispatcher.isDrained(name)
                && dispatcher
                        .replays()
                        .filter(replays -> replays.isAwaitedBy(state, name))
                        .isEmpty();
    }

    /**
     * Adds the due completions, releases and acquisitions. The member must have passed all pending checkpoints, which
     * would otherwise omit or repeat the segments.
     */
    void addChanges(GroupUpdate update, long nanos) {
        // The change of one segment does not affect another's offset or progress.
        GroupState before = update.state();
        List<OwnedSegment> released = segments(segment -> segment.isReleasing
                && !segment.isEarly
                && withDescendants(segment.name).stream().allMatch(drained -> dispatcher.isDrained(drained.name)));
        if (!released.isEmpty()) {
            addProgress(update, changedProgress(before));
            released.forEach(
                    segment -> update.add(new ReleaseSegment(id, segment.name, processedOffset(before, segment.name))));
        }
        for (OwnedSegment segment : segments(segment -> segment.successors != null)) {
            if (!mayComplete(update.state(), segment.name)) {
                continue;
            }
            update.add(new CompleteSegment(
                    id,
                    segment.name,
                    before.position(segment.name, 0).range(),
                    Objects.requireNonNull(segment.successors)));
        }
        acquire(
                update,
                update.state().unassigned().keySet().stream()
                        .filter(name -> owned.containsKey(name) && owned.get(name).isEarly)
                        .toList());
        // Reacquiring a segment in the same update would leave it open but stopped.
        if (released.isEmpty() && !update.state().updating() && !dispatcher.isFinishing()) {
            acquire(update, acquirable(update.state(), nanos));
        }
    }

    /** An acquisition clears progress, so a member that honors the progress stores it again. */
    private void acquire(GroupUpdate update, List<String> segments) {
        GroupState before = update.state();
        Map<String, SegmentProgress> kept = new TreeMap<>();
        for (String segment : segments) {
            update.add(new AcquireSegment(id, segment));
            kept.put(segment, dispatcher.inherit(before.progressIn(segment)));
            if (dispatcher.supportsEarlySuccessors()) {
                kept.putAll(before.earlyProgress(segment));
            }
        }
        kept.values().removeIf(SegmentProgress::isEmpty);
        addProgress(update, kept);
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

    /** Returns the progress in the member's segments that the given state does not contain yet. */
    Map<String, SegmentProgress> changedProgress(GroupState state) {
        Map<String, SegmentProgress> changed = new TreeMap<>();
        int maxEntries = SegmentProgress.maxEntries(Math.max(1, state.lastRead().size()));
        for (OwnedSegment segment : segments(segment -> isHeld(state, segment))) {
            boolean isEarly = !state.segmentsOf(id).containsKey(segment.name);
            if (!isEarly || !state.isCurrent(segment.name)) {
                changed.put(segment.name, dispatcher.progress(segment.name, isEarly, maxEntries));
            }
        }
        // The events beyond the limit will be repeated, so the later events with their keys must be repeated too.
        for (String segment : List.copyOf(changed.keySet())) {
            if (changed.getOrDefault(segment, SegmentProgress.NONE).processed().size() >= maxEntries) {
                state.earlyProgress(segment).keySet().forEach(early -> changed.put(early, SegmentProgress.NONE));
                changed.replaceAll((name, progress) -> progress.role() == Role.EARLY ? SegmentProgress.NONE : progress);
            }
        }
        changed.entrySet().removeIf(entry -> entry.getValue().equals(state.progressIn(entry.getKey())));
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
        Predicate<String> isUnclaimed =
                segment -> nanos - unassignedSinceNanos.getOrDefault(segment, nanos) >= timeout.toNanos();
        List<String> collected = new ArrayList<>();
        for (String segment : List.copyOf(unassigned)) {
            if (EarlySuccessors.isStalled(state, segment) && !isUnclaimed.test(segment)) {
                EarlySuccessors.collector(state, segment).ifPresent(collector -> {
                    unassigned.remove(segment);
                    if (collector.equals(id)) {
                        collected.add(segment);
                    }
                });
            }
        }
        int missing = SegmentBalancer.quota(state, id) - state.segmentsOf(id).size();
        Stream<String> share = unassigned.stream()
                .sorted(Comparator.comparingLong(segment -> unassignedSinceNanos.getOrDefault(segment, nanos) - nanos))
                .limit(Math.max(unassigned.stream().filter(isUnclaimed).count(), missing));
        return Stream.concat(collected.stream(), share).toList();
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
