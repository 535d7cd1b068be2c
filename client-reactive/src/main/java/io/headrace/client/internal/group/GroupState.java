/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.KeyRange;
import io.headrace.client.Position.Place;
import io.headrace.client.internal.group.GroupRecord.AcquireSegment;
import io.headrace.client.internal.group.GroupRecord.AddReader;
import io.headrace.client.internal.group.GroupRecord.ClearCheckpointsBefore;
import io.headrace.client.internal.group.GroupRecord.CompleteSegment;
import io.headrace.client.internal.group.GroupRecord.CreateCheckpoint;
import io.headrace.client.internal.group.GroupRecord.PassCheckpoint;
import io.headrace.client.internal.group.GroupRecord.ReleaseSegment;
import io.headrace.client.internal.group.GroupRecord.RemoveOutstandingCheckpoints;
import io.headrace.client.internal.group.GroupRecord.RemoveReader;
import io.headrace.client.internal.group.GroupRecord.Replace;
import io.headrace.client.internal.group.GroupRecord.SetPublished;
import io.headrace.client.internal.group.GroupRecord.SetUpdating;
import io.headrace.client.internal.group.GroupRecord.Start;
import io.headrace.client.internal.group.GroupRecord.UpdateDistance;
import io.headrace.codecs.name.SegmentName;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;

/**
 * The immutable state shared by all members of a reader group. Segments are identified by qualified name, and offsets
 * are in bytes. All transitions go through {@link #apply}, which is deterministic, so every member reaches the same
 * state regardless of client implementation.
 *
 * @param distances a load measure for each online reader
 * @param assigned each online reader's segments, with the offsets at acquisition or at the last checkpoint
 * @param unassigned the unassigned segments and their resume offsets
 * @param future the segments to be read later, with the IDs of their unfinished predecessors
 * @param ends the end offsets by segment; successors of these segments are not read
 * @param lastRead the offsets last reported by readers
 * @param ranges the known key ranges by segment
 * @param updating whether a reset is in progress
 */
public record GroupState(
        GroupConfig config,
        SortedMap<String, Long> distances,
        SortedMap<String, SortedMap<String, Long>> assigned,
        SortedMap<String, Long> unassigned,
        SortedMap<String, SortedSet<Long>> future,
        SortedMap<String, Long> ends,
        SortedMap<String, Long> lastRead,
        SortedMap<String, KeyRange> ranges,
        Checkpoints checkpoints,
        boolean updating) {
    /** Smaller distances are clamped to this value. */
    static final long MIN_DISTANCE = 30_000;

    public GroupState {
        distances = Collections.unmodifiableSortedMap(distances);
        assigned = Collections.unmodifiableSortedMap(assigned);
        unassigned = Collections.unmodifiableSortedMap(unassigned);
        future = Collections.unmodifiableSortedMap(future);
        ends = Collections.unmodifiableSortedMap(ends);
        lastRead = Collections.unmodifiableSortedMap(lastRead);
        ranges = Collections.unmodifiableSortedMap(ranges);
    }

    /** Returns a group's initial state. */
    public static GroupState of(Start start) {
        Draft draft = new Draft(start.config());
        start.starts().forEach((segment, place) -> {
            draft.unassigned.put(segment, place.offset());
            draft.lastRead.put(segment, place.offset());
            draft.range(segment, place.range());
        });
        draft.ends.putAll(start.ends());
        return draft.state();
    }

    public boolean isOnline(String reader) {
        return assigned.containsKey(reader);
    }

    /** Returns a reader's segments and their last recorded offsets, or an empty map if the reader is offline. */
    public SortedMap<String, Long> segmentsOf(String reader) {
        return assigned.getOrDefault(reader, Collections.emptySortedMap());
    }

    /** Returns the number of assigned and unassigned segments. */
    public int segments() {
        return unassigned.size()
                + assigned.values().stream().mapToInt(Map::size).sum();
    }

    /** Returns whether all segments have been read. */
    public boolean isAtEnd() {
        return future.isEmpty() && segments() == 0;
    }

    public Place place(String segment, long offset) {
        return new Place(offset, Optional.ofNullable(ranges.get(segment)));
    }

    /** Returns a copy with additional unassigned segments at the given offsets. */
    GroupState withSegments(Map<String, Long> more) {
        Draft draft = new Draft(this);
        draft.unassigned.putAll(more);
        draft.lastRead.putAll(more);
        return draft.state();
    }

    /**
     * Returns a copy with a new last checkpoint.
     *
     * @param known the checkpoint offsets; missing segments default to their resume offsets
     */
    GroupState withCheckpoint(Map<String, Long> known) {
        Draft draft = new Draft(this);
        TreeMap<String, Long> all = new TreeMap<>(unassigned);
        assigned.values().forEach(all::putAll);
        all.replaceAll(known::getOrDefault);
        draft.checkpoints = checkpoints.at(all);
        return draft.state();
    }

    /**
     * Applies a record and returns the resulting state.
     *
     * @throws IllegalStateException if the record is invalid in this state, which indicates a faulty member
     */
    public GroupState apply(GroupRecord change) {
        if (change instanceof Start start) {
            return of(start);
        }
        if (change instanceof Replace replace) {
            return replace.state();
        }
        Draft next = new Draft(this);
        next.apply(change);
        return next.state();
    }

    /**
     * Completes a segment without affecting other streams. The Pravega client also unblocks the successors of segments
     * with the same ID in other streams, which are then read too early. {@link #apply} must reproduce that behavior;
     * see {@code findings/pravega-client-group-of-streams.sh}.
     */
    GroupState completed(CompleteSegment complete) {
        Draft next = new Draft(this);
        next.completeSegment(complete, false);
        return next.state();
    }

    /**
     * Returns the records to write for the given changes: the changes themselves, or a full state replacement if
     * {@link #apply} and {@link #completed} would produce different results.
     */
    List<GroupRecord> recordsFor(List<GroupRecord> changes) {
        GroupState state = this;
        boolean areHarmless = true;
        for (GroupRecord change : changes) {
            GroupState applied = state.apply(change);
            state = change instanceof CompleteSegment complete ? state.completed(complete) : applied;
            areHarmless &= state.equals(applied);
        }
        return areHarmless ? changes : List.of(new Replace(state));
    }

    private static IllegalStateException misfit(GroupRecord change) {
        return new IllegalStateException("record " + change + " is invalid in the current reader group state");
    }

    /** A mutable builder for the next state. */
    private static final class Draft {
        /** Handlers by record type, excluding records that replace the entire state. */
        private static final Map<Class<?>, BiConsumer<Draft, GroupRecord>> EFFECTS = Map.ofEntries(
                on(AddReader.class, Draft::addReader),
                on(RemoveReader.class, Draft::removeReader),
                on(ReleaseSegment.class, Draft::releaseSegment),
                on(AcquireSegment.class, Draft::acquireSegment),
                on(UpdateDistance.class, Draft::updateDistance),
                on(CompleteSegment.class, (draft, complete) -> draft.completeSegment(complete, true)),
                on(SetUpdating.class, (draft, set) -> draft.updating = set.updating()),
                on(PassCheckpoint.class, Draft::passCheckpoint),
                on(CreateCheckpoint.class, Draft::createCheckpoint),
                on(
                        ClearCheckpointsBefore.class,
                        (draft, clear) -> draft.checkpoints = draft.checkpoints.clearBefore(clear.checkpoint())),
                on(
                        SetPublished.class,
                        (draft, set) -> draft.checkpoints = draft.checkpoints.published(set.published())),
                on(
                        RemoveOutstandingCheckpoints.class,
                        (draft, remove) -> draft.checkpoints = draft.checkpoints.removeOutstanding()));

        private final GroupConfig config;
        private final SortedMap<String, Long> distances = new TreeMap<>();
        private final SortedMap<String, SortedMap<String, Long>> assigned = new TreeMap<>();
        private final SortedMap<String, Long> unassigned = new TreeMap<>();
        private final SortedMap<String, SortedSet<Long>> future = new TreeMap<>();
        private final SortedMap<String, Long> ends = new TreeMap<>();
        private final SortedMap<String, Long> lastRead = new TreeMap<>();
        private final SortedMap<String, KeyRange> ranges = new TreeMap<>();
        private Checkpoints checkpoints = Checkpoints.NONE;
        private boolean updating;

        Draft(GroupConfig config) {
            this.config = config;
        }

        Draft(GroupState from) {
            this(from.config);
            distances.putAll(from.distances);
            assigned.putAll(from.assigned);
            unassigned.putAll(from.unassigned);
            future.putAll(from.future);
            ends.putAll(from.ends);
            lastRead.putAll(from.lastRead);
            ranges.putAll(from.ranges);
            checkpoints = from.checkpoints;
            updating = from.updating;
        }

        GroupState state() {
            return new GroupState(
                    config, distances, assigned, unassigned, future, ends, lastRead, ranges, checkpoints, updating);
        }

        private static <R extends GroupRecord> Map.Entry<Class<?>, BiConsumer<Draft, GroupRecord>> on(
                Class<R> type, BiConsumer<Draft, R> effect) {
            return Map.entry(type, (draft, change) -> effect.accept(draft, type.cast(change)));
        }

        void apply(GroupRecord change) {
            BiConsumer<Draft, GroupRecord> effect = EFFECTS.get(change.getClass());
            if (effect == null) {
                throw new IllegalStateException("no handler registered for " + change.getClass());
            }
            effect.accept(this, change);
        }

        private void addReader(AddReader add) {
            if (assigned.containsKey(add.reader())) {
                throw misfit(add);
            }
            assigned.put(add.reader(), new TreeMap<>());
            distances.put(add.reader(), Long.MAX_VALUE);
        }

        private void removeReader(RemoveReader remove) {
            SortedMap<String, Long> segments = assigned.remove(remove.reader());
            if (segments == null) {
                return;
            }
            SortedMap<String, Long> last = new TreeMap<>(segments);
            last.replaceAll((segment, offset) -> remove.offsets().getOrDefault(segment, offset));
            unassigned.putAll(last);
            distances.remove(remove.reader());
            checkpoints = checkpoints.removeReader(remove.reader(), last);
        }

        private void releaseSegment(ReleaseSegment release) {
            takeFrom(release, release.reader(), release.segment());
            unassigned.put(release.segment(), release.offset());
            lastRead.replace(release.segment(), release.offset());
        }

        private long takeFrom(GroupRecord change, String reader, String segment) {
            SortedMap<String, Long> segments =
                    new TreeMap<>(assigned.getOrDefault(reader, Collections.emptySortedMap()));
            Long offset = segments.remove(segment);
            if (offset == null) {
                throw misfit(change);
            }
            assigned.put(reader, segments);
            return offset;
        }

        private void acquireSegment(AcquireSegment acquire) {
            SortedMap<String, Long> before = assigned.get(acquire.reader());
            Long offset = unassigned.remove(acquire.segment());
            if (before == null || offset == null) {
                throw misfit(acquire);
            }
            SortedMap<String, Long> segments = new TreeMap<>(before);
            segments.put(acquire.segment(), offset);
            assigned.put(acquire.reader(), segments);
        }

        private void updateDistance(UpdateDistance update) {
            // This record is written unconditionally, so the reader may already have been removed.
            distances.replace(update.reader(), Math.max(MIN_DISTANCE, update.distance()));
            update.places().forEach((segment, place) -> {
                lastRead.replace(segment, place.offset());
                range(segment, place.range());
            });
        }

        /**
         * @param inAllStreams whether to also unblock segments of other streams that have a predecessor with the same
         *     ID
         */
        private void completeSegment(CompleteSegment complete, boolean inAllStreams) {
            String segment = complete.segment();
            takeFrom(complete, complete.reader(), segment);
            lastRead.remove(segment);
            range(segment, complete.range());
            complete.successors().forEach((name, successor) -> {
                range(name, successor.range());
                if (!future.containsKey(name)) {
                    future.put(name, new TreeSet<>(successor.predecessors()));
                }
            });
            SegmentName completed = SegmentName.parse(segment).orElseThrow(() -> misfit(complete));
            for (Map.Entry<String, SortedSet<Long>> entry : future.entrySet()) {
                if (inAllStreams || entry.getKey().startsWith(completed.scopedStream() + '/')) {
                    SortedSet<Long> left = new TreeSet<>(entry.getValue());
                    left.remove(completed.id());
                    entry.setValue(left);
                }
            }
            future.forEach((name, left) -> {
                if (left.isEmpty()) {
                    unassigned.put(name, 0L);
                    lastRead.putIfAbsent(name, 0L);
                }
            });
            future.values().removeIf(left -> left.isEmpty());
        }

        private void createCheckpoint(CreateCheckpoint create) {
            checkpoints = checkpoints.create(create.checkpoint(), new TreeSet<>(assigned.keySet()), unassigned);
        }

        private void passCheckpoint(PassCheckpoint pass) {
            checkpoints = checkpoints.pass(pass.checkpoint(), pass.reader(), pass.offsets());
            SortedMap<String, Long> before = assigned.get(pass.reader());
            if (before != null && !Checkpoints.isSilent(pass.checkpoint())) {
                SortedMap<String, Long> segments = new TreeMap<>(before);
                segments.replaceAll((segment, offset) -> pass.offsets().getOrDefault(segment, offset));
                assigned.put(pass.reader(), segments);
            }
        }

        private void range(String segment, Optional<KeyRange> range) {
            range.ifPresent(known -> ranges.put(segment, known));
        }
    }
}
