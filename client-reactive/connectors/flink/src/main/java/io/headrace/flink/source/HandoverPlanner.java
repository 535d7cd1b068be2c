/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static io.headrace.flink.source.LedgerEntry.NO_CHECKPOINT;
import static io.headrace.flink.source.LedgerEntry.NO_READER;
import static io.headrace.flink.source.SegmentLedger.ANY_READER;

import io.headrace.codecs.name.SegmentName;
import io.headrace.flink.source.HandoverPolicy.Idleness;
import io.headrace.flink.source.LedgerEntry.Phase;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the events of successors from becoming late. A reader's watermark cannot decrease, and Flink ignores that of an idle
 * reader until it has caught up.
 *
 * <ol>
 *   <li>A reader that has finished a segment holds back its watermark until the successors are assigned. A successor's
 *       events are newer than those of all its predecessors, so the hold follows the most advanced one that is not idle. A
 *       hold that stood still would deadlock with watermark alignment, which would pause an unfinished predecessor.
 *       The reader of an unfinished idle predecessor joins the hold, which lets it finish that segment in spite of alignment.
 *   <li>A successor is reserved for a reader whose watermark is not ahead of it: one that finished an active predecessor,
 *       or one without segments. That reader joins the hold, which also makes it active. Flink counts it only once this
 *       has reached the next operator, so the handover ends with a checkpoint, usually the one that preserves key order. Without one, the
 *       successor stays with the reader of the most advanced predecessor.
 *   <li>A reader without segments becomes idle only once a checkpoint covers its last one, because a chained operator may buffer
 *       events until the next watermark or barrier, as SQL's window aggregation does. Until then it follows the slowest
 *       active segment. If there is none, it needs an early checkpoint.
 *       In a job that is known to buffer events, the same applies to any reader that sends a {@link FlushRequest}.
 *   <li>Flink ignores the hold of rule 1 if all predecessors were idle. If their successor has to wait, all readers therefore hold
 *       back their watermarks until a checkpoint covers the events that were written to it meanwhile ({@link BacklogHold}).
 *       This also keeps a reader that was idle from catching up. Rules 2 and 4 treat its segments as idle until a checkpoint after the hold.
 *   <li>While the job's {@link Idleness} allows no reader to become idle, all of them follow the slowest active segment. If there is none, they
 *       advance to the highest watermark, as Flink does once all inputs are idle. Without an idle timeout, a source that awaits its next stream is not idle either.
 * </ol>
 *
 * <p>Not thread-safe.
 */
final class HandoverPlanner {

    private final SegmentLedger ledger;
    private final Map<String, LedgerEntry> entries;

    /** An upper bound on the watermark of each reader, valid while it has no segments. */
    private final Map<Integer, Long> readerWatermarks = new HashMap<>();

    /** The readers that have sent a {@link FlushRequest}, each with the first checkpoint that started afterwards. */
    private final Map<Integer, Long> flushCheckpoints = new HashMap<>();

    private long completedCheckpoint = -1;

    /** Whether the readers' latest holds follow rule 4. */
    private boolean isHoldingForBacklog;

    private boolean hasIdleTimeout;

    HandoverPlanner(SegmentLedger ledger, Map<String, LedgerEntry> entries) {
        this.ledger = ledger;
        this.entries = entries;
    }

    /** Records the watermarks of a reader's segments. The final ones must precede {@link SegmentLedger#finish}. */
    void updateWatermarks(int reader, Map<String, SegmentWatermark> watermarks) {
        watermarks.forEach((segment, reported) -> {
            LedgerEntry entry = entries.get(segment);
            if (entry != null && entry.phase == Phase.ASSIGNED && entry.reader == reader) {
                boolean isIdle = reported.isIdle() || (entry.isIdle && reported.millis() <= entry.watermark);
                if (isHoldingForBacklog && entry.isIdle && !isIdle) {
                    entry.catchUpCheckpoint = NO_CHECKPOINT;
                }
                entry.isIdle = isIdle;
                entry.watermark = Math.max(entry.watermark, reported.millis());
            }
            readerWatermarks.merge(reader, reported.millis(), Math::max);
        });
    }

    void onReport(int reader, WatermarkReport report) {
        updateWatermarks(reader, report.watermarks());
        report.readBacklogs().forEach((segment, offset) -> {
            LedgerEntry entry = entries.get(segment);
            if (entry == null || entry.backlog == null || entry.phase != Phase.ASSIGNED || entry.reader != reader) {
                return;
            }
            entry.backlog.markRead();
            if (offset == entry.split.offset()) {
                entry.backlog = null; // no event is in flight
            }
        });
    }

    void onIdleTimeoutConfigured() {
        hasIdleTimeout = true;
    }

    void onFlushRequested(int reader) {
        flushCheckpoints.put(reader, NO_CHECKPOINT);
    }

    /** Returns the segments of the readers to which rule 3 applies, if there is no segment for them to follow. */
    Set<String> awaitingFlush() {
        if (position().anyMatch(entry -> !entry.isIdle)) {
            return Set.of();
        }
        Set<Integer> unflushed = unflushedReaders(true);
        return entries.values().stream()
                .filter(entry -> unflushed.contains(entry.reader))
                .map(entry -> entry.split.splitId())
                .collect(Collectors.toSet());
    }

    /** Passes the hold of a finished segment on, because its backlog may continue in the successors. */
    void onSuccessorsFound(LedgerEntry entry) {
        if (entry.backlog != null && !entry.backlog.isRead() && entry.successors != null) {
            entry.backlog.markRead();
            entry.successors.stream().map(entries::get).forEach(HandoverPlanner::holdForBacklog);
        }
    }

    private static void holdForBacklog(@Nullable LedgerEntry entry) {
        if (entry != null && entry.backlog == null) {
            entry.backlog = new BacklogHold();
        }
    }

    void onReaderReset(int reader) {
        for (LedgerEntry entry : entries.values()) {
            if (entry.finisher == reader) {
                entry.holdsWatermark = false;
            }
            // Events will be read again, and the holds of the other readers may no longer suffice for a handover.
            entry.watermark = Long.MIN_VALUE;
            entry.isIdle = false;
            entry.target = NO_READER;
            entry.targetCheckpoint = NO_CHECKPOINT;
            entry.backlog = null;
        }
        readerWatermarks.remove(reader);
        flushCheckpoints.remove(reader);
    }

    void onCheckpointStarted(long checkpointId) {
        flushCheckpoints.replaceAll((reader, first) -> Math.min(first, checkpointId));
        for (LedgerEntry entry : entries.values()) {
            if (entry.target != NO_READER) {
                entry.targetCheckpoint = Math.min(entry.targetCheckpoint, checkpointId);
            }
            if (!isHoldingForBacklog) {
                entry.catchUpCheckpoint = Math.min(entry.catchUpCheckpoint, checkpointId);
            }
            if (entry.backlog != null) {
                entry.backlog.onCheckpointStarted(checkpointId, entry.watermark);
            }
        }
    }

    void onCheckpointCompleted(long checkpointId) {
        completedCheckpoint = Math.max(completedCheckpoint, checkpointId);
        flushCheckpoints.values().removeIf(first -> first <= checkpointId);
        for (LedgerEntry entry : entries.values()) {
            if (entry.backlog != null && entry.backlog.onCheckpointCompleted(checkpointId)) {
                entry.backlog = null;
            }
        }
    }

    /** Returns the predecessors whose finishers hold back their watermarks for a segment. */
    private Stream<LedgerEntry> holdersOf(LedgerEntry entry) {
        return entry.predecessors.stream()
                .map(entries::get)
                .filter(predecessor -> predecessor != null && predecessor.holdsWatermark);
    }

    /** Returns whether Flink may be ignoring the watermark of a segment's reader. */
    private boolean mayBeIgnored(LedgerEntry entry) {
        return entry.isIdle || entry.catchUpCheckpoint > completedCheckpoint;
    }

    /** Returns the most advanced of {@link #holdersOf}, preferring those that Flink counts, or null if there are none. */
    @Nullable
    LedgerEntry leaderOf(LedgerEntry entry) {
        return holdersOf(entry)
                .max(Comparator.comparing((LedgerEntry predecessor) -> !mayBeIgnored(predecessor))
                        .thenComparing(predecessor -> !predecessor.isIdle)
                        .thenComparingLong(predecessor -> predecessor.watermark)
                        // Prefers the reader that needs no checkpoint.
                        .thenComparing(predecessor -> predecessor.reader != NO_READER))
                .orElse(null);
    }

    /** Applies rule 1 to the unassigned segments. */
    void advanceWatermarks() {
        Map<String, Long> slowest = new HashMap<>();
        for (LedgerEntry entry : entries.values()) {
            if (entry.phase != Phase.UNASSIGNED) {
                continue;
            }
            for (String name : entry.predecessors) {
                LedgerEntry predecessor = entries.get(name);
                if (predecessor == null) {
                    entry.watermark = Math.max(entry.watermark, slowest.computeIfAbsent(name, this::slowestBefore));
                } else if (!predecessor.isIdle) {
                    entry.watermark = Math.max(entry.watermark, predecessor.watermark);
                }
            }
            LedgerEntry leader = ledger.isReady(entry) ? leaderOf(entry) : null;
            if (leader != null) {
                entry.watermark = Math.max(entry.watermark, leader.watermark);
                entry.isIdle = leader.isIdle;
                entry.catchUpCheckpoint = leader.catchUpCheckpoint;
            }
        }
    }

    /** Returns the lowest watermark of the sealed segments that an undiscovered segment may follow. */
    private long slowestBefore(String segment) {
        String stream = SegmentNames.stream(segment);
        int epoch = SegmentName.epochOf(SegmentNames.id(segment));
        return lowestWatermark(entry -> !entry.isCurrent
                        && SegmentNames.stream(entry.split.splitId()).equals(stream)
                        && SegmentName.epochOf(SegmentNames.id(entry.split.splitId())) < epoch)
                .orElse(Long.MIN_VALUE);
    }

    /** Returns the segments that make up the job's position. */
    private Stream<LedgerEntry> position() {
        return entries.values().stream()
                .filter(entry -> entry.phase == Phase.UNASSIGNED ? ledger.isReady(entry) : !entry.isResolved());
    }

    private OptionalLong lowestWatermark(Predicate<LedgerEntry> selection) {
        return position().filter(selection).mapToLong(entry -> entry.watermark).min();
    }

    /**
     * Reserves segments for the least loaded readers that rule 2 allows.
     *
     * @param run the load up to which adjacent segments go to the same reader
     */
    void reserve(List<LedgerEntry> ready, Map<Integer, Integer> assignedLoads, int run) {
        List<LedgerEntry> unreserved =
                ready.stream().filter(entry -> entry.target == NO_READER).toList();
        if (unreserved.isEmpty()) {
            return;
        }
        Map<Integer, Integer> loads = new HashMap<>(assignedLoads);
        ready.forEach(entry -> loads.computeIfPresent(entry.target, (reader, load) -> load + 1));
        Set<Integer> spare = new TreeSet<>(ledger.readers());
        spare.removeIf(reader -> assignedLoads.getOrDefault(reader, 0) > 0);
        entries.values().stream()
                .filter(entry -> entry.holdsWatermark
                        && (entry.successors == null
                                || entry.successors.stream().anyMatch(ledger::isUnassigned)))
                .forEach(entry -> spare.remove(entry.finisher));
        int last = NO_READER;
        for (LedgerEntry entry : unreserved) {
            LedgerEntry leader = leaderOf(entry);
            // Unless Flink counts the leader's hold, the events could become late during a handover.
            if (leader == null || mayBeIgnored(leader)) {
                continue;
            }
            // Of equally loaded readers, the first needs no checkpoint.
            List<Integer> candidates = new ArrayList<>();
            int eligible = ledger.eligibleReader(entry);
            holdersOf(entry)
                    .filter(predecessor -> !mayBeIgnored(predecessor))
                    .sorted(Comparator.comparing((LedgerEntry predecessor) -> predecessor.finisher != eligible)
                            .thenComparing(predecessor -> predecessor != leader))
                    .forEach(predecessor -> candidates.add(predecessor.finisher));
            spare.stream()
                    .filter(reader -> readerWatermarks.getOrDefault(reader, Long.MIN_VALUE) <= entry.watermark)
                    .forEach(candidates::add);
            if (!candidates.contains(last) || loads.getOrDefault(last, 0) >= run) {
                last = Collections.min(candidates, Comparator.comparing(reader -> loads.getOrDefault(reader, 0)));
            }
            entry.target = last;
            entry.targetCheckpoint = NO_CHECKPOINT;
            loads.merge(last, 1, Integer::sum);
            readerWatermarks.merge(last, entry.watermark, Math::max);
        }
    }

    /**
     * Returns the reader that can take a held segment now, or {@link LedgerEntry#NO_READER}.
     *
     * @param leading the {@linkplain #leaderOf leading predecessor}
     * @param eligible the result of {@link SegmentLedger#eligibleReader}
     */
    int handOver(LedgerEntry entry, LedgerEntry leading, int eligible, Map<Integer, Integer> loads, boolean isOverdue) {
        int leader = leading.finisher;
        int target = entry.target == NO_READER ? leader : entry.target;
        boolean isCounted = entry.targetCheckpoint <= completedCheckpoint
                || target == leader
                || holdersOf(entry).anyMatch(predecessor -> predecessor.finisher == target);
        if (isCounted && (eligible == ANY_READER || eligible == target)) {
            return target;
        }
        // The leader takes the segment back once it has no others, or a backfill would wait at every split.
        if ((eligible == ANY_READER || eligible == leader) && (isOverdue || loads.getOrDefault(leader, 0) == 0)) {
            return leader;
        }
        if (mayBeIgnored(leading)) {
            holdForBacklog(entry);
        }
        return NO_READER;
    }

    boolean isWatermarkHeldFor(LedgerEntry entry) {
        return holdersOf(entry).findAny().isPresent();
    }

    /**
     * Returns the hold of every reader. The readers must receive changes before the next checkpoint.
     *
     * @param willFlush whether the job takes checkpoints or ends; otherwise rule 3 would keep a reader active indefinitely
     */
    Map<Integer, WatermarkHold> holds(boolean willFlush) {
        Map<Integer, Map<String, Double>> segments = new HashMap<>();
        Map<Integer, Long> limits = new HashMap<>();
        entries.forEach((name, entry) -> {
            if (entry.phase == Phase.UNASSIGNED) {
                readersHoldingFor(entry).forEach(reader -> {
                    segments.computeIfAbsent(reader, absent -> new HashMap<>()).put(name, entry.split.low());
                    limits.merge(reader, entry.watermark, Math::min);
                });
            }
        });
        boolean isIdlenessAllowed = isIdlenessAllowed();
        Set<Integer> following = isIdlenessAllowed ? unflushedReaders(willFlush) : ledger.readers();
        OptionalLong backlog = backlogHolds().mapToLong(BacklogHold::millis).min();
        isHoldingForBacklog = backlog.isPresent();
        if (!following.isEmpty() || isHoldingForBacklog) {
            // A hold raises the watermark of a reader without active segments, which must not pass the job's. If all
            // segments are idle, the readers follow the backlog, or alignment could keep one of them paused.
            long slowest = lowestWatermark(entry -> !entry.isIdle)
                    .orElse(backlog.orElse(isIdlenessAllowed ? Long.MIN_VALUE : highestWatermark()));
            following.forEach(reader -> limits.putIfAbsent(reader, slowest));
            backlog.ifPresent(millis ->
                    readersNotJoining().forEach(reader -> limits.merge(reader, Math.min(millis, slowest), Math::min)));
        }
        Map<Integer, WatermarkHold> holds = new TreeMap<>();
        for (int reader : ledger.readers()) {
            Long limit = limits.get(reader);
            if (limit == null) {
                holds.put(reader, WatermarkHold.NONE);
            } else {
                holds.put(reader, new WatermarkHold(segments.getOrDefault(reader, Map.of()), limit, Set.of()));
                readerWatermarks.merge(reader, limit, Math::max);
            }
        }
        return holds;
    }

    /** Returns whether rule 5 allows a reader to become idle. */
    private boolean isIdlenessAllowed() {
        HandoverPolicy policy = ledger.policy();
        if (policy.discoversStreams() && ledger.isDone()) {
            return hasIdleTimeout && policy.idleness() != Idleness.AT_END;
        }
        return switch (policy.idleness()) {
            case PER_SUBTASK -> true;
            case PER_SOURCE -> entries.values().stream().allMatch(entry -> entry.isIdle || entry.isResolved());
            case AT_END -> ledger.isDone();
        };
    }

    private long highestWatermark() {
        return readerWatermarks.values().stream().reduce(Long.MIN_VALUE, Math::max);
    }

    /** Returns the readers to which rules 1 and 2 apply for an unassigned segment. */
    private Stream<Integer> readersHoldingFor(LedgerEntry entry) {
        Stream<Integer> unfinished = entry.predecessors.stream()
                .map(entries::get)
                .filter(predecessor -> predecessor != null && predecessor.phase == Phase.ASSIGNED && predecessor.isIdle)
                .map(predecessor -> predecessor.reader);
        return Stream.of(Stream.of(entry.target), holdersOf(entry).map(predecessor -> predecessor.finisher), unfinished)
                .flatMap(readers -> readers);
    }

    /**
     * Returns the readers to which rule 4 applies. One that joins a hold under rule 2 must reach its watermark to be counted. That
     * cannot advance the job's watermark, which the leader holds back.
     */
    private Set<Integer> readersNotJoining() {
        Set<Integer> readers = new HashSet<>(ledger.readers());
        entries.values().stream()
                .filter(entry -> entry.target != NO_READER
                        && holdersOf(entry).noneMatch(predecessor -> predecessor.finisher == entry.target))
                .forEach(entry -> readers.remove(entry.target));
        return readers;
    }

    private Stream<BacklogHold> backlogHolds() {
        return entries.values().stream().map(entry -> entry.backlog).filter(Objects::nonNull);
    }

    /** Returns the segments for which {@link WatermarkReport#readBacklogs} is needed. */
    Set<String> unreadBacklogs() {
        return entries.values().stream()
                .filter(entry -> entry.phase == Phase.ASSIGNED && entry.backlog != null && !entry.backlog.isRead())
                .map(entry -> entry.split.splitId())
                .collect(Collectors.toSet());
    }

    /** Returns the readers to which rule 3 applies. */
    private Set<Integer> unflushedReaders(boolean willFlush) {
        Set<Integer> unflushed = new HashSet<>();
        Set<Integer> busy = new HashSet<>();
        if (willFlush) {
            entries.values().forEach(entry -> (entry.phase == Phase.FINISHED ? unflushed : busy).add(entry.reader));
            unflushed.removeAll(busy);
        }
        unflushed.addAll(flushCheckpoints.keySet());
        unflushed.retainAll(ledger.readers());
        return unflushed;
    }

    /** Returns the streams whose segments a hold follows, and for which {@link #onReport} is therefore needed. */
    Set<String> followedStreams(boolean willFlush) {
        boolean followsAll = ledger.policy().idleness() != Idleness.PER_SUBTASK
                || !unflushedReaders(willFlush).isEmpty()
                || backlogHolds().findAny().isPresent();
        return entries.values().stream()
                .filter(entry -> entry.phase == Phase.UNASSIGNED
                        ? !ledger.isReady(entry) && isWatermarkHeldFor(entry)
                        : followsAll && entry.phase == Phase.ASSIGNED)
                .map(entry -> SegmentNames.stream(entry.split.splitId()))
                .collect(Collectors.toSet());
    }
}
