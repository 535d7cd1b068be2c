/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static io.headrace.flink.source.LedgerEntry.NOT_READY;
import static io.headrace.flink.source.LedgerEntry.NO_READER;

import io.headrace.flink.source.HandoverPolicy.KeyOrder;
import io.headrace.flink.source.LedgerEntry.Phase;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks segment assignments so that each event is read exactly once and in order per routing key. Readers are
 * identified by subtask index.
 *
 * <p>Flink may restore subtasks from a checkpoint with or without restoring the ledger. Messages from the ledger to a
 * reader are aligned with checkpoints, but messages from a reader to the ledger are not. The following rules
 * compensate:
 *
 * <ol>
 *   <li>A reader keeps a finished segment in its state until the ledger acknowledges it, so each segment is in exactly
 *       one of the two states.
 *   <li>A segment is assignable once all its predecessors are finished.
 *   <li>No segment is assigned while a reader that may hold segments has yet to register.
 *   <li>A reset reader loses its segments. Segments assigned since its last checkpoint revert to unfinished, which
 *       blocks their successors again.
 *   <li>A restarted reader reports its checkpointed segments for reassignment. A segment that another reader holds or
 *       has finished stays with that reader.
 *   <li>The ledger tracks which reader finished a segment until a completed checkpoint covers the finish. Until then, a
 *       reset can undo it.
 *   <li>A successor can be assigned immediately to the reader that finished all its predecessors. Any other reader must
 *       wait until a completed checkpoint covers them. Otherwise, newer events could overtake the previous reader's
 *       events, which may still be in flight or be replayed if only that reader is reset. If the job has no
 *       such checkpoints, {@link SegmentGroups} keeps successors from changing readers instead.
 * </ol>
 *
 * <p>{@link HandoverPlanner} chooses the reader of a successor so that its events are not late.
 *
 * <p>Has no dependency on Flink or on a clock. Not thread-safe.
 */
final class SegmentLedger {
    static final int ANY_READER = -2;

    /** The time after which a segment stops waiting for a checkpoint, unless key order depends on it. */
    static final long MAX_MOVE_WAIT_MILLIS = 60_000;

    /**
     * A successor segment.
     *
     * @param predecessors the qualified names of all its predecessors
     */
    record SuccessorSplit(SegmentSplit split, Collection<String> predecessors) {}

    private final Map<String, LedgerEntry> entries = new HashMap<>();
    private final Set<Integer> readers = new TreeSet<>();
    private final HandoverPlanner handovers = new HandoverPlanner(this, entries);
    private final SegmentGroups groups = new SegmentGroups();
    private HandoverPolicy policy = new HandoverPolicy(KeyOrder.BY_CHECKPOINT, true);

    /** Readers that have yet to register and may report segments. */
    private final Set<Integer> pendingReaders = new TreeSet<>();

    /** The provisionally finished segments at the start of each checkpoint, by checkpoint ID. */
    private final NavigableMap<Long, List<String>> finishedAt = new TreeMap<>();

    HandoverPlanner handovers() {
        return handovers;
    }

    SegmentGroups groups() {
        return groups;
    }

    HandoverPolicy policy() {
        return policy;
    }

    /** Sets the policy, before the first assignment. */
    void setPolicy(HandoverPolicy jobPolicy) {
        policy = jobPolicy;
    }

    /** Returns whether all segments are known, which after a restore or a reset needs the reports of the readers. */
    boolean hasAllReports() {
        return pendingReaders.isEmpty();
    }

    /** Restores from a checkpoint. Assignment resumes once all readers have reported their restored segments. */
    void restore(Collection<KnownSegment> segments, int parallelism) {
        for (KnownSegment segment : segments) {
            LedgerEntry entry = new LedgerEntry(segment.split(), segment.predecessors());
            entry.successors = segment.successors().orElse(null);
            entries.put(segment.split().splitId(), entry);
        }
        for (int reader = 0; reader < parallelism; reader++) {
            pendingReaders.add(reader);
        }
        pruneFinished();
    }

    /** Adds the initial segments to read. */
    void addInitialSegments(Collection<SegmentSplit> segments) {
        segments.forEach(split -> entries.putIfAbsent(split.splitId(), new LedgerEntry(split, Set.of())));
    }

    /** Records that a reader has reached the end of a segment. */
    void finish(int reader, String segment, long length) {
        LedgerEntry entry = entries.get(segment);
        if (entry != null && entry.phase == Phase.ASSIGNED && entry.reader == reader) {
            entry.finish(reader, length);
            entry.holdsWatermark = true;
        }
    }

    /**
     * Returns the finished segments that need a successor lookup. Returns none until all readers have registered,
     * because successors would not wait for predecessors that are still unreported.
     */
    List<String> awaitingSuccessors() {
        List<String> segments = new ArrayList<>();
        if (!pendingReaders.isEmpty()) {
            return segments;
        }
        entries.forEach((name, entry) -> {
            if (entry.phase == Phase.FINISHED && entry.successors == null) {
                segments.add(name);
            }
        });
        return segments;
    }

    /**
     * Sets the successors of a finished segment. The list is empty at the end of the stream or at the stopping
     * position.
     */
    void setSuccessors(String segment, List<SuccessorSplit> successorSplits) {
        LedgerEntry entry = entries.get(segment);
        if (entry == null) {
            return;
        }
        entry.successors = successorSplits.stream()
                .map(successor -> successor.split().splitId())
                .toList();
        for (SuccessorSplit successor : successorSplits) {
            entries.computeIfAbsent(
                    successor.split().splitId(),
                    absent -> new LedgerEntry(successor.split(), successor.predecessors()));
        }
        handovers.onSuccessorsFound(entry);
        pruneFinished();
    }

    /** Records the segments that are open for writing in each stream, as fetched after the last {@link #setSuccessors}. */
    void setCurrentSegments(Map<String, Set<String>> byStream) {
        entries.forEach((name, entry) -> {
            Set<String> current = byStream.get(SegmentNames.stream(name));
            if (current != null) {
                entry.isCurrent = current.contains(name);
            }
        });
    }

    /** Returns the segments that do not wait for a predecessor. Together they are the position of the job. */
    List<String> startedSegments() {
        return entries.values().stream()
                .filter(entry -> entry.phase != Phase.UNASSIGNED || isReady(entry))
                .map(entry -> entry.split.splitId())
                .toList();
    }

    /** Returns the splits of all segments. */
    List<SegmentSplit> splits() {
        return entries.values().stream().map(entry -> entry.split).toList();
    }

    /** Returns all segments and their predecessors, including those that have yet to be discovered. */
    Set<String> referencedSegments() {
        Set<String> all = new HashSet<>(entries.keySet());
        entries.values().forEach(entry -> all.addAll(entry.predecessors));
        return all;
    }

    /**
     * Bridges a gap in the history of a stream, whose server no longer knows the successors of some segments.
     *
     * @param replacements the segments that follow all the expired ones
     */
    void replaceExpired(Set<String> expired, List<SegmentSplit> replacements) {
        expired.stream().filter(this::isUnassigned).toList().forEach(entries::remove);
        entries.values().forEach(entry -> entry.predecessors.removeAll(expired));
        List<String> started = expired.stream().filter(entries::containsKey).toList();
        replacements.forEach(split -> entries.computeIfAbsent(
                        split.splitId(), absent -> new LedgerEntry(split, Set.of()))
                .predecessors
                .addAll(started));
        List<SuccessorSplit> successors = replacements.stream()
                .map(split -> new SuccessorSplit(split, started))
                .toList();
        started.forEach(segment -> setSuccessors(segment, successors));
    }

    /**
     * Records that a reader was reset to the last completed checkpoint.
     *
     * @param assigned the splits assigned to the reader since that checkpoint
     */
    void reset(int reader, Collection<SegmentSplit> assigned) {
        readers.remove(reader);
        pendingReaders.add(reader);
        for (LedgerEntry entry : entries.values()) {
            if (entry.phase == Phase.ASSIGNED && entry.reader == reader) {
                entry.phase = Phase.LOST;
            }
        }
        handovers.onReaderReset(reader);
        assigned.forEach(split -> reopen(reader, split));
    }

    /**
     * Registers a reader, which starts with no assigned segments.
     *
     * @param reported the segments in the reader's checkpoint
     */
    void register(int reader, Collection<SegmentSplit> reported) {
        pendingReaders.remove(reader);
        readers.add(reader);
        for (SegmentSplit split : reported) {
            if (split.isFinished()) {
                restoreFinished(reader, split);
            } else {
                reopen(reader, split);
            }
        }
    }

    /** Excludes a reader from further assignments so that it can terminate. */
    void retire(int reader) {
        readers.remove(reader);
    }

    private void reopen(int reader, SegmentSplit split) {
        LedgerEntry entry = entries.computeIfAbsent(split.splitId(), absent -> new LedgerEntry(split, Set.of()));
        if (entry.phase == Phase.LOST || (entry.phase == Phase.FINISHED && entry.reader == reader)) {
            entry.unassign(split);
        }
    }

    private void restoreFinished(int reader, SegmentSplit split) {
        LedgerEntry entry = entries.get(split.splitId());
        if (entry == null) {
            entry = new LedgerEntry(split, Set.of());
            entries.put(split.splitId(), entry);
            // Only provisionally finished: the reader may be reset to the same checkpoint again.
            entry.finish(reader, split.offset());
        } else if (entry.phase == Phase.LOST || entry.phase == Phase.UNASSIGNED) {
            entry.finish(reader, split.offset());
        }
    }

    /** Starts a checkpoint and returns the state of all segments that are not being read. */
    List<KnownSegment> checkpoint(long checkpointId) {
        List<KnownSegment> known = new ArrayList<>();
        List<String> finished = new ArrayList<>();
        entries.forEach((name, entry) -> {
            if (entry.phase != Phase.ASSIGNED) {
                known.add(new KnownSegment(
                        entry.split, List.copyOf(entry.predecessors), Optional.ofNullable(entry.successors)));
            }
            if (entry.phase == Phase.FINISHED && entry.reader != NO_READER) {
                finished.add(name);
            }
        });
        finishedAt.put(checkpointId, finished);
        handovers.onCheckpointStarted(checkpointId);
        return known;
    }

    /** Completes a checkpoint. Segments that were finished when it started become permanently finished. */
    void complete(long checkpointId) {
        for (String segment : Objects.requireNonNullElse(finishedAt.get(checkpointId), List.<String>of())) {
            LedgerEntry entry = entries.get(segment);
            if (entry != null && entry.phase == Phase.FINISHED) {
                entry.reader = NO_READER;
            }
        }
        finishedAt.headMap(checkpointId, true).clear();
        handovers.onCheckpointCompleted(checkpointId);
        pruneFinished();
    }

    /** Discards a failed checkpoint. */
    void abort(long checkpointId) {
        finishedAt.remove(checkpointId);
    }

    /**
     * Removes permanently finished segments whose successors have all started, and unlinks them from those successors.
     * Until then, they are needed for stream cuts.
     */
    private void pruneFinished() {
        entries.entrySet().removeIf(mapping -> {
            LedgerEntry entry = mapping.getValue();
            List<String> successors = entry.successors;
            if (entry.phase != Phase.FINISHED
                    || entry.reader != NO_READER
                    || successors == null
                    || successors.stream().anyMatch(this::isUnassigned)) {
                return false;
            }
            for (String successor : successors) {
                LedgerEntry next = entries.get(successor);
                if (next != null) {
                    next.predecessors.remove(mapping.getKey());
                }
            }
            return true;
        });
    }

    boolean isUnassigned(String segment) {
        LedgerEntry entry = entries.get(segment);
        return entry != null && entry.phase == Phase.UNASSIGNED;
    }

    /** Returns the registered readers that have not been reset or retired. */
    Set<Integer> readers() {
        return Collections.unmodifiableSet(readers);
    }

    /**
     * Assigns all assignable segments. If several readers are eligible, each gets at most its share of the readable
     * segments. Adjacent segments go to the same reader, so that most merges need no handover.
     *
     * @param parallelism the expected number of readers; those that hold no segments may register later
     * @return the new assignments by reader
     */
    Map<Integer, List<SegmentSplit>> assign(int parallelism, long nowMillis) {
        Map<Integer, List<SegmentSplit>> assigned = new LinkedHashMap<>();
        if (!pendingReaders.isEmpty() || readers.isEmpty()) {
            return assigned;
        }
        List<LedgerEntry> ready = new ArrayList<>();
        Map<Integer, Integer> loads = new TreeMap<>();
        readers.forEach(reader -> loads.put(reader, 0));
        Set<Object> assignedUnits = new HashSet<>();
        for (LedgerEntry entry : entries.values()) {
            if (entry.phase == Phase.ASSIGNED && assignedUnits.add(loadUnit(entry))) {
                loads.merge(entry.reader, 1, Integer::sum);
            } else if (isReady(entry)) {
                ready.add(entry);
            }
        }
        int open = (int) Stream.concat(assignedUnits.stream(), ready.stream().map(this::loadUnit))
                .distinct()
                .count();
        int share = (open + parallelism - 1) / parallelism;
        ready.sort(Comparator.comparing((LedgerEntry entry) -> SegmentNames.stream(entry.split.splitId()))
                .thenComparingDouble(entry -> entry.split.low())
                .thenComparing(entry -> entry.split.splitId()));
        handovers.advanceWatermarks();
        if (policy.mayMove()) {
            handovers.reserve(ready, loads, open / parallelism);
        }
        int last = NO_READER;
        for (LedgerEntry entry : ready) {
            if (entry.readyMillis == NOT_READY) {
                entry.readyMillis = nowMillis;
            }
            boolean isOverdue = nowMillis - entry.readyMillis >= MAX_MOVE_WAIT_MILLIS;
            int reader = eligibleReader(entry);
            LedgerEntry leader = handovers.leaderOf(entry);
            if (leader != null) {
                reader = handovers.handOver(entry, leader, reader, loads, isOverdue);
            } else if (reader == ANY_READER) {
                reader = chooseReader(entry, loads, last, share);
            }
            if (reader != NO_READER) {
                entry.phase = Phase.ASSIGNED;
                entry.reader = reader;
                entry.target = NO_READER;
                if (policy.keyOrder() == KeyOrder.BY_SUBTASK) {
                    groups.setReader(entry.split, reader);
                }
                if (assignedUnits.add(loadUnit(entry))) {
                    loads.merge(reader, 1, Integer::sum);
                }
                assigned.computeIfAbsent(reader, absent -> new ArrayList<>()).add(entry.split);
                last = reader;
            }
        }
        return assigned;
    }

    /** Returns what a segment counts as in the load of a reader. A group counts once, because it cannot be divided. */
    private Object loadUnit(LedgerEntry entry) {
        return policy.keyOrder() == KeyOrder.BY_SUBTASK ? groups.groupOf(entry.split) : entry;
    }

    boolean isReady(LedgerEntry entry) {
        return entry.phase == Phase.UNASSIGNED
                && entry.predecessors.stream().allMatch(name -> {
                    LedgerEntry predecessor = entries.get(name);
                    return predecessor != null && predecessor.isResolved();
                });
    }

    /** Returns the only reader that rule 7 allows for a segment, or {@link #ANY_READER} or {@link LedgerEntry#NO_READER}. */
    int eligibleReader(LedgerEntry entry) {
        return switch (policy.keyOrder()) {
            case BY_CHECKPOINT -> provisionalFinisher(entry);
            case BY_SUBTASK -> groups.readerOf(entry.split);
            case NONE -> ANY_READER;
        };
    }

    private int provisionalFinisher(LedgerEntry entry) {
        int only = ANY_READER;
        for (String name : entry.predecessors) {
            LedgerEntry predecessor = entries.get(name);
            if (predecessor != null && predecessor.reader != NO_READER) {
                if (only != ANY_READER && only != predecessor.reader) {
                    return NO_READER;
                }
                only = predecessor.reader;
            }
        }
        return only;
    }

    /** Chooses the reader of a segment for which none holds back its watermark, as after a start or a restore. */
    private int chooseReader(LedgerEntry entry, Map<Integer, Integer> loads, int last, int share) {
        List<Integer> finishers = entry.predecessors.stream()
                .map(entries::get)
                .filter(predecessor -> predecessor != null && loads.containsKey(predecessor.finisher))
                .map(predecessor -> predecessor.finisher)
                .toList();
        if (finishers.isEmpty() && loads.getOrDefault(last, share) < share) {
            return last;
        }
        return loads.entrySet().stream()
                .filter(load -> finishers.isEmpty() ? load.getValue() < share : finishers.contains(load.getKey()))
                .min(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(NO_READER);
    }

    /** Returns the segments that are blocked only on a checkpoint, or that hold back event time until the next one. */
    Set<String> awaitingCheckpoint() {
        Set<String> waiting = new HashSet<>();
        entries.forEach((name, entry) -> {
            if ((isReady(entry) && (eligibleReader(entry) == NO_READER || handovers.isWatermarkHeldFor(entry)))
                    || (entry.backlog != null && entry.backlog.needsCheckpoint(entry.watermark))) {
                waiting.add(name);
            }
        });
        waiting.addAll(handovers.awaitingFlush());
        return waiting;
    }

    /**
     * Returns a predicate for streams that may have {@linkplain #openSegments open} segments. It matches every stream until all
     * readers have registered.
     */
    Predicate<String> openStreams() {
        if (!pendingReaders.isEmpty()) {
            return stream -> true;
        }
        return openSegments().stream().map(SegmentNames::stream).collect(Collectors.toSet())::contains;
    }

    /** Returns whether a finished segment's successors are known, so that {@link HandoverPlanner#holds} covers them. */
    boolean knowsSuccessorsOf(String segment) {
        LedgerEntry entry = entries.get(segment);
        return entry == null || entry.successors != null;
    }

    /** Returns whether a segment is unassigned although no predecessor is left to keep the watermark below its events. */
    private boolean needsWatermarkHold(@Nullable LedgerEntry entry) {
        return entry != null
                && entry.phase == Phase.UNASSIGNED
                && entry.predecessors.stream()
                        .map(entries::get)
                        .allMatch(predecessor -> predecessor != null && predecessor.phase == Phase.FINISHED);
    }

    /**
     * Returns whether holds protect all segments that have yet to be assigned. This is not so directly after a start or a
     * restore, when any reader may still receive a segment with old events.
     */
    boolean isInitialAssignmentComplete() {
        return pendingReaders.isEmpty()
                && entries.values().stream()
                        .allMatch(entry -> entry.phase == Phase.FINISHED
                                ? entry.successors != null || entry.holdsWatermark
                                : !needsWatermarkHold(entry) || handovers.isWatermarkHeldFor(entry));
    }

    /** Returns whether all segments are finished and no successors remain. */
    boolean isDone() {
        return entries.values().stream().allMatch(LedgerEntry::isResolved);
    }

    /** Returns the segments that are unfinished or whose successors are unknown. */
    List<String> openSegments() {
        List<String> open = new ArrayList<>();
        entries.forEach((name, entry) -> {
            if (!entry.isResolved()) {
                open.add(name);
            }
        });
        return open;
    }

    /** Returns the number of unfinished segments without a reader. */
    long unassignedCount() {
        return entries.values().stream()
                .filter(entry -> entry.phase == Phase.UNASSIGNED || entry.phase == Phase.LOST)
                .count();
    }
}
