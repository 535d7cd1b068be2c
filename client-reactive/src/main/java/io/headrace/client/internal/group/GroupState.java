/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.KeyRange;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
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
import io.headrace.client.internal.group.SegmentProgress.Role;
import io.headrace.codecs.name.SegmentName;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
 * @param distances a load measure for each online reader, which is also the heartbeat of a reader with a session
 * @param assigned each online reader's segments, with the offsets at acquisition or at the last commit or checkpoint
 * @param unassigned the unassigned segments and their resume offsets
 * @param future the segments to be read later, with the IDs of their unfinished predecessors
 * @param ends the end offsets by segment; successors of these segments are not read
 * @param lastRead the offsets last reported by readers
 * @param ranges the known key ranges by segment
 * @param updating whether a reset is in progress
 * @param progress the progress beyond the stored offsets, by segment; absent from the snapshots of other clients
 * @param deadLetterStream the last one that a reader has named; also absent from those snapshots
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
        CheckpointState checkpoints,
        boolean updating,
        SortedMap<String, SegmentProgress> progress,
        Optional<StreamName> deadLetterStream) {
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
        progress = Collections.unmodifiableSortedMap(progress);
    }

    /** Returns a group's initial state. */
    public static GroupState of(Start start) {
        Builder builder = new Builder(start.config());
        start.starts().forEach((segment, position) -> {
            builder.unassigned.put(segment, position.offset());
            builder.lastRead.put(segment, position.offset());
            builder.putRange(segment, position.range());
        });
        builder.ends.putAll(start.ends());
        return builder.build();
    }

    public boolean isOnline(String reader) {
        return assigned.containsKey(reader);
    }

    /** Returns a reader's segments and their last recorded offsets, or an empty map if the reader is offline. */
    public SortedMap<String, Long> segmentsOf(String reader) {
        return assigned.getOrDefault(reader, Collections.emptySortedMap());
    }

    SegmentProgress progressIn(String segment) {
        return progress.getOrDefault(segment, SegmentProgress.NONE);
    }

    /** Returns whether a segment is assigned or unassigned, as opposed to complete or not yet reached. */
    boolean isCurrent(String segment) {
        return lastRead.containsKey(segment);
    }

    /** Returns the progress of the {@linkplain EarlySuccessors early successors} in a segment's stream. */
    Map<String, SegmentProgress> earlyProgress(String segment) {
        Map<String, SegmentProgress> early = new TreeMap<>(inStreamOf(segment, progress));
        early.values().removeIf(value -> value.role() != Role.EARLY);
        return early;
    }

    /** Returns a view of the entries whose segments belong to the same stream as the given one. */
    static <V> SortedMap<String, V> inStreamOf(String segment, SortedMap<String, V> bySegment) {
        String stream = segment.substring(0, segment.lastIndexOf('/') + 1);
        return bySegment.subMap(stream, stream + Character.MAX_VALUE);
    }

    /** Returns the number of assigned and unassigned segments. */
    public int segmentCount() {
        return unassigned.size()
                + assigned.values().stream().mapToInt(Map::size).sum();
    }

    /** Returns whether the group has advanced since its last checkpoint, or has readers that rebalance only at checkpoints. */
    boolean needsCheckpoint() {
        Map<String, Long> positions = new TreeMap<>(lastRead);
        positions.putAll(unassigned);
        return !positions.equals(checkpoints.last()) || !SegmentBalancer.hasOnlySessions(this);
    }

    /** Returns whether all segments have been read. */
    public boolean isAtEnd() {
        return future.isEmpty() && segmentCount() == 0;
    }

    public SegmentPosition position(String segment, long offset) {
        return new SegmentPosition(offset, Optional.ofNullable(ranges.get(segment)));
    }

    /** Returns the IDs of a stream's assigned, unassigned and future segments. */
    SortedSet<Long> segmentIds(StreamName stream) {
        List<String> names = new ArrayList<>(unassigned.keySet());
        assigned.values().forEach(offsets -> names.addAll(offsets.keySet()));
        names.addAll(future.keySet());
        return new TreeSet<>(StreamMarkers.ids(names, stream.toString()).toList());
    }

    /** Returns a stream's end offsets by segment ID, or an empty map if the stream is unbounded. */
    SortedMap<Long, Long> endsOf(StreamName stream) {
        SortedMap<Long, Long> offsets = new TreeMap<>();
        ends.forEach((segment, offset) -> SegmentName.parse(segment)
                .filter(name -> name.scopedStream().equals(stream.toString()))
                .ifPresent(
                        name -> offsets.put(name.id(), offset == Long.MAX_VALUE ? StreamCut.END_OF_SEGMENT : offset)));
        return offsets;
    }

    /** Returns a copy with different end offsets. */
    GroupState withEnds(Map<String, Long> offsets) {
        Builder builder = new Builder(this);
        builder.ends.clear();
        builder.ends.putAll(offsets);
        return builder.build();
    }

    /** Returns a copy without the future segments of a {@code scope/stream}. */
    GroupState withoutFutureSegments(String stream) {
        Builder builder = new Builder(this);
        builder.future.keySet().removeIf(segment -> segment.startsWith(stream + '/'));
        return builder.build();
    }

    /** Returns a copy without the progress in some streams, each given as {@code scope/stream}. */
    GroupState withoutProgressIn(Set<String> streams) {
        Builder builder = new Builder(this);
        streams.forEach(stream -> replaceStream(stream, builder.progress, Map.of()));
        return builder.build();
    }

    /** Returns a copy with additional unassigned segments at the given offsets. */
    GroupState withSegments(Map<String, Long> offsets) {
        Builder builder = new Builder(this);
        builder.unassigned.putAll(offsets);
        builder.lastRead.putAll(offsets);
        return builder.build();
    }

    /** Returns a copy in which a {@code scope/stream} is unassigned, and resumes where it would in the other state. */
    GroupState withPositionOf(GroupState other, String stream) {
        Map<String, Long> offsets = new TreeMap<>(other.unassigned);
        other.assigned.values().forEach(offsets::putAll);
        Builder builder = new Builder(this);
        replaceStream(stream, builder.unassigned, offsets);
        replaceStream(stream, builder.lastRead, offsets);
        replaceStream(stream, builder.future, other.future);
        replaceStream(stream, builder.progress, other.progress);
        return builder.build();
    }

    private static <V> void replaceStream(String stream, Map<String, V> target, Map<String, V> source) {
        String prefix = stream + '/';
        target.keySet().removeIf(segment -> segment.startsWith(prefix));
        source.forEach((segment, value) -> {
            if (segment.startsWith(prefix)) {
                target.put(segment, value);
            }
        });
    }

    /**
     * Returns a copy with a new last checkpoint.
     *
     * @param known the checkpoint offsets; missing segments default to their resume offsets
     */
    GroupState withCheckpoint(Map<String, Long> known) {
        Builder builder = new Builder(this);
        TreeMap<String, Long> all = new TreeMap<>(unassigned);
        assigned.values().forEach(all::putAll);
        all.replaceAll(known::getOrDefault);
        builder.checkpoints = checkpoints.withLast(all);
        return builder.build();
    }

    /**
     * Returns whether the states differ only in heartbeats and in the offsets of assigned segments, which change too often
     * to be a precondition for a slow update.
     */
    boolean isSameExceptProgress(GroupState other) {
        return withProgressOf(other).equals(other);
    }

    /** Returns a copy with the other state's heartbeats and offsets, for the readers and segments that both contain. */
    GroupState withProgressOf(GroupState other) {
        Builder builder = new Builder(this);
        builder.distances.replaceAll((reader, distance) -> other.distances.getOrDefault(reader, distance));
        builder.assigned.replaceAll((reader, segments) -> {
            SortedMap<String, Long> offsets = new TreeMap<>(segments);
            offsets.replaceAll((segment, offset) -> other.segmentsOf(reader).getOrDefault(segment, offset));
            for (String segment : segments.keySet()) {
                builder.lastRead.computeIfPresent(segment, (name, offset) -> other.lastRead.getOrDefault(name, offset));
                builder.putProgress(segment, other.progressIn(segment));
            }
            return offsets;
        });
        return builder.build();
    }

    /**
     * Applies a record and returns the resulting state.
     *
     * @throws IllegalStateException if the record is invalid in this state, which indicates a faulty member
     */
    public GroupState apply(GroupRecord change) {
        return applyAll(List.of(change));
    }

    /** Like {@link #apply}, but copies the state only once. */
    GroupState applyAll(List<? extends GroupRecord> changes) {
        Builder next = new Builder(this);
        for (GroupRecord change : changes) {
            if (change instanceof Start start) {
                next = new Builder(of(start));
            } else if (change instanceof Replace replace) {
                next = new Builder(replace.state());
            } else {
                next.apply(change);
            }
        }
        return next.build();
    }

    /**
     * Completes a segment without affecting other streams. The Pravega client also unblocks the successors of segments
     * with the same ID in other streams, which are then read too early. {@link #apply} must reproduce that behavior;
     * see {@code findings/pravega-client-group-of-streams.sh}.
     */
    GroupState withCompletedSegment(CompleteSegment complete) {
        Builder next = new Builder(this);
        next.completeSegment(complete, false);
        return next.build();
    }

    /**
     * Returns the records to write for the given changes: the changes themselves, or a full state replacement if
     * {@link #apply} and {@link #withCompletedSegment} would produce different results.
     */
    List<GroupRecord> recordsFor(List<GroupRecord> changes) {
        GroupState state = this;
        boolean areEquivalent = true;
        for (GroupRecord change : changes) {
            GroupState applied = state.apply(change);
            state = change instanceof CompleteSegment complete ? state.withCompletedSegment(complete) : applied;
            areEquivalent &= state.equals(applied);
        }
        return areEquivalent ? changes : List.of(new Replace(state));
    }

    private static IllegalStateException invalidRecord(GroupRecord change) {
        return new IllegalStateException("record " + change + " is invalid in the current reader group state");
    }

    /** A mutable builder for the next state. */
    private static final class Builder {
        /** Handlers by record type, excluding records that replace the entire state. */
        private static final Map<Class<?>, BiConsumer<Builder, GroupRecord>> HANDLERS = Map.ofEntries(
                on(AddReader.class, Builder::addReader),
                on(RemoveReader.class, Builder::removeReader),
                on(ReleaseSegment.class, Builder::releaseSegment),
                on(AcquireSegment.class, Builder::acquireSegment),
                on(UpdateDistance.class, Builder::updateDistance),
                on(CompleteSegment.class, (builder, complete) -> builder.completeSegment(complete, true)),
                on(SetUpdating.class, (builder, set) -> builder.updating = set.updating()),
                on(PassCheckpoint.class, Builder::passCheckpoint),
                on(CreateCheckpoint.class, Builder::createCheckpoint),
                on(
                        ClearCheckpointsBefore.class,
                        (builder, clear) -> builder.checkpoints = builder.checkpoints.clearBefore(clear.checkpoint())),
                on(
                        SetPublished.class,
                        (builder, set) -> builder.checkpoints = builder.checkpoints.withPublished(set.published())),
                on(
                        RemoveOutstandingCheckpoints.class,
                        (builder, remove) -> builder.checkpoints = builder.checkpoints.removeOutstanding()));

        private final GroupConfig config;
        private final SortedMap<String, Long> distances = new TreeMap<>();
        private final SortedMap<String, SortedMap<String, Long>> assigned = new TreeMap<>();
        private final SortedMap<String, Long> unassigned = new TreeMap<>();
        private final SortedMap<String, SortedSet<Long>> future = new TreeMap<>();
        private final SortedMap<String, Long> ends = new TreeMap<>();
        private final SortedMap<String, Long> lastRead = new TreeMap<>();
        private final SortedMap<String, KeyRange> ranges = new TreeMap<>();
        private final SortedMap<String, SegmentProgress> progress = new TreeMap<>();
        private CheckpointState checkpoints = CheckpointState.NONE;
        private boolean updating;
        private Optional<StreamName> deadLetterStream = Optional.empty();

        Builder(GroupConfig config) {
            this.config = config;
        }

        Builder(GroupState from) {
            this(from.config);
            distances.putAll(from.distances);
            assigned.putAll(from.assigned);
            unassigned.putAll(from.unassigned);
            future.putAll(from.future);
            ends.putAll(from.ends);
            lastRead.putAll(from.lastRead);
            ranges.putAll(from.ranges);
            progress.putAll(from.progress);
            checkpoints = from.checkpoints;
            updating = from.updating;
            deadLetterStream = from.deadLetterStream;
        }

        GroupState build() {
            return new GroupState(
                    config,
                    distances,
                    assigned,
                    unassigned,
                    future,
                    ends,
                    lastRead,
                    ranges,
                    checkpoints,
                    updating,
                    progress,
                    deadLetterStream);
        }

        private static <R extends GroupRecord> Map.Entry<Class<?>, BiConsumer<Builder, GroupRecord>> on(
                Class<R> type, BiConsumer<Builder, R> handler) {
            return Map.entry(type, (builder, change) -> handler.accept(builder, type.cast(change)));
        }

        void apply(GroupRecord change) {
            BiConsumer<Builder, GroupRecord> handler = HANDLERS.get(change.getClass());
            if (handler == null) {
                throw new IllegalStateException("no handler registered for " + change.getClass());
            }
            handler.accept(this, change);
        }

        private void addReader(AddReader add) {
            if (assigned.containsKey(add.reader())) {
                throw invalidRecord(add);
            }
            assigned.put(add.reader(), new TreeMap<>());
            distances.put(add.reader(), Long.MAX_VALUE);
            deadLetterStream = add.deadLetterStream().or(() -> deadLetterStream);
        }

        private void removeReader(RemoveReader remove) {
            SortedMap<String, Long> segments = assigned.remove(remove.reader());
            if (segments == null) {
                return;
            }
            SortedMap<String, Long> last = new TreeMap<>(segments);
            last.replaceAll((segment, offset) -> remove.offsets().getOrDefault(segment, offset));
            last.forEach((segment, offset) -> {
                if (offset >= 0 && offset < segments.getOrDefault(segment, offset)) {
                    discardEarlyProgress(segment);
                }
            });
            unassigned.putAll(last);
            distances.remove(remove.reader());
            checkpoints = checkpoints.removeReader(remove.reader(), last);
        }

        private void releaseSegment(ReleaseSegment release) {
            unassign(release, release.reader(), release.segment());
            unassigned.put(release.segment(), release.offset());
            lastRead.replace(release.segment(), release.offset());
        }

        private long unassign(GroupRecord change, String reader, String segment) {
            SortedMap<String, Long> segments =
                    new TreeMap<>(assigned.getOrDefault(reader, Collections.emptySortedMap()));
            Long offset = segments.remove(segment);
            if (offset == null) {
                throw invalidRecord(change);
            }
            assigned.put(reader, segments);
            return offset;
        }

        private void acquireSegment(AcquireSegment acquire) {
            SortedMap<String, Long> before = assigned.get(acquire.reader());
            Long offset = unassigned.remove(acquire.segment());
            if (before == null || offset == null) {
                throw invalidRecord(acquire);
            }
            SortedMap<String, Long> segments = new TreeMap<>(before);
            segments.put(acquire.segment(), offset);
            assigned.put(acquire.reader(), segments);
            // A reader that ignores the progress repeats a key's older events, so its newer ones must be repeated too.
            progress.remove(acquire.segment());
            discardEarlyProgress(acquire.segment());
        }

        private void discardEarlyProgress(String segment) {
            inStreamOf(segment, progress).values().removeIf(value -> value.role() == Role.EARLY);
        }

        private void updateDistance(UpdateDistance update) {
            // This record is written unconditionally, so the reader may already have been removed.
            distances.replace(update.reader(), Math.max(MIN_DISTANCE, update.distance()));
            update.positions().forEach((segment, position) -> {
                lastRead.replace(segment, position.offset());
                putRange(segment, position.range());
            });
        }

        /**
         * @param inAllStreams whether to also unblock segments of other streams that have a predecessor with the same
         *     ID
         */
        private void completeSegment(CompleteSegment complete, boolean inAllStreams) {
            String segment = complete.segment();
            unassign(complete, complete.reader(), segment);
            lastRead.remove(segment);
            progress.remove(segment);
            if (ends.containsKey(segment)) {
                putRange(segment, complete.range());
            } else {
                ranges.remove(segment);
            }
            complete.successors().forEach((name, successor) -> {
                putRange(name, successor.range());
                if (!future.containsKey(name)) {
                    future.put(name, new TreeSet<>(successor.predecessors()));
                }
            });
            SegmentName completed = SegmentName.parse(segment).orElseThrow(() -> invalidRecord(complete));
            for (Map.Entry<String, SortedSet<Long>> entry : future.entrySet()) {
                if (inAllStreams || entry.getKey().startsWith(completed.scopedStream() + '/')) {
                    SortedSet<Long> remaining = new TreeSet<>(entry.getValue());
                    remaining.remove(completed.id());
                    entry.setValue(remaining);
                }
            }
            future.forEach((name, remaining) -> {
                if (remaining.isEmpty()) {
                    unassigned.put(name, 0L);
                    lastRead.putIfAbsent(name, 0L);
                    progress.computeIfPresent(name, (ready, early) -> early.withRole(Role.CURRENT));
                }
            });
            future.values().removeIf(remaining -> remaining.isEmpty());
        }

        private void createCheckpoint(CreateCheckpoint create) {
            checkpoints = checkpoints.create(create.checkpoint(), new TreeSet<>(assigned.keySet()), unassigned);
        }

        private void passCheckpoint(PassCheckpoint pass) {
            checkpoints = checkpoints.pass(pass.checkpoint(), pass.reader(), pass.offsets());
            SortedMap<String, Long> before = assigned.get(pass.reader());
            if (before != null && !CheckpointState.isSilent(pass.checkpoint())) {
                SortedMap<String, Long> segments = new TreeMap<>(before);
                segments.replaceAll((segment, offset) -> pass.offsets().getOrDefault(segment, offset));
                assigned.put(pass.reader(), segments);
                pass.progress().forEach((segment, value) -> {
                    boolean isEarly = !lastRead.containsKey(segment) && (value.isEmpty() || value.role() == Role.EARLY);
                    if (isEarly || segments.containsKey(segment)) {
                        putProgress(segment, value);
                    }
                });
            }
        }

        private void putProgress(String segment, SegmentProgress value) {
            if (value.isEmpty()) {
                progress.remove(segment);
            } else {
                progress.put(segment, value);
            }
        }

        private void putRange(String segment, Optional<KeyRange> range) {
            range.ifPresent(known -> ranges.put(segment, known));
        }
    }
}
