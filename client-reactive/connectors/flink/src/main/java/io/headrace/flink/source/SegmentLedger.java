/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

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
import org.jspecify.annotations.Nullable;

/**
 * Who reads which segment, so that each event is read once, and after those that its key had before. Readers are subtasks, by their
 * numbers.
 *
 * <p>Flink restores subtasks from a checkpoint while this ledger goes on, or restores both. What the ledger sends to a reader is
 * part of the same checkpoint on both sides; what a reader tells the ledger is not. These rules make up for that:
 *
 * <ol>
 *   <li>A reader keeps a finished segment in its state until the ledger has acknowledged it. So each segment is in exactly one of
 *       the two states.
 *   <li>A segment can be assigned when all its predecessors are finished.
 *   <li>Nothing is assigned while a reader is awaited that may have segments.
 *   <li>When a reader was reset, it has lost what it had. What it was given since its checkpoint, and has perhaps finished, is
 *       unfinished again, and the successors wait again.
 *   <li>When a reader comes back, it reports what its checkpoint has, and gets it anew. A segment that another reader has, or has
 *       finished, stays with that one.
 *   <li>Who has finished a segment is remembered until a complete checkpoint contains that. Until then a reset can undo it.
 *   <li>A successor goes at once to the reader that has finished all its predecessors, and to another one only when their end is
 *       in a complete checkpoint. Before that, events of the former reader may still be on their way through the job, or come once
 *       more if only that reader is reset, and others of their keys would overtake them. This wait is bounded, since there may be no
 *       checkpoints.
 * </ol>
 *
 * <p>Pure: knows neither Flink nor clocks. Not thread-safe.
 */
final class SegmentLedger {
    private static final int NOBODY = -1;
    private static final int ANYBODY = -2;
    private static final long NOT_READY = -1;

    /**
     * A segment that takes over from others.
     *
     * @param predecessors all of them, by their full names
     */
    record Follower(SegmentSplit split, Collection<String> predecessors) {}

    private enum Phase {
        /** Waits for its predecessors, or for a reader. */
        FREE,
        READ,
        /** Its reader was reset, and has not reported yet how far it had come. */
        LOST,
        FINISHED
    }

    private static final class Entry {
        /** Where the next reader begins; of a finished segment its end. */
        private SegmentSplit split;
        /** Those that are not finished for good. */
        private final Set<String> predecessors;
        /** Null until somebody has asked for them. */
        private @Nullable List<String> successors;

        private Phase phase = Phase.FREE;
        /** Who reads the segment, or has finished it; nobody if it is finished for good. */
        private int reader = NOBODY;
        /** Who has finished the segment: it holds back event time, so it is the best one for the successors. */
        private int finisher = NOBODY;
        /** Since when only rule 7 keeps it from being assigned to anybody. */
        private long readyMillis = NOT_READY;

        Entry(SegmentSplit split, Collection<String> predecessors) {
            this.split = split;
            this.predecessors = new HashSet<>(predecessors);
            if (split.isFinished()) {
                phase = Phase.FINISHED;
            }
        }

        void free(SegmentSplit from) {
            split = from;
            phase = Phase.FREE;
            reader = NOBODY;
            readyMillis = NOT_READY;
        }

        void finish(int by, long length) {
            split = split.finishedAt(length);
            phase = Phase.FINISHED;
            reader = by;
            finisher = by;
        }
    }

    private final Map<String, Entry> entries = new HashMap<>();
    private final Set<Integer> readers = new TreeSet<>();

    /** Readers that may report segments when they are back. */
    private final Set<Integer> awaited = new TreeSet<>();

    /** What was finished, but not for good, when a checkpoint began, by its number. */
    private final NavigableMap<Long, List<String>> finishedAt = new TreeMap<>();

    /** Goes on from a checkpoint, when all readers have reported what theirs have. */
    void restore(Collection<KnownSegment> segments, int parallelism) {
        for (KnownSegment segment : segments) {
            Entry entry = new Entry(segment.split(), segment.predecessors());
            entry.successors = segment.successors().orElse(null);
            entries.put(segment.split().splitId(), entry);
        }
        for (int reader = 0; reader < parallelism; reader++) {
            awaited.add(reader);
        }
        forget();
    }

    /** Adds segments at which reading begins. */
    void begin(Collection<SegmentSplit> segments) {
        segments.forEach(split -> entries.putIfAbsent(split.splitId(), new Entry(split, Set.of())));
    }

    /** A reader has come to the end of a segment. */
    void finish(int reader, String segment, long length) {
        Entry entry = entries.get(segment);
        if (entry != null && entry.phase == Phase.READ && entry.reader == reader) {
            entry.finish(reader, length);
        }
    }

    /**
     * Finished segments whose successors can be looked up. None while a reader is awaited: what it has would be taken for segments
     * that nobody reads, and then their successors would not wait for them.
     */
    List<String> unfollowed() {
        List<String> segments = new ArrayList<>();
        if (!awaited.isEmpty()) {
            return segments;
        }
        entries.forEach((name, entry) -> {
            if (entry.phase == Phase.FINISHED && entry.successors == null) {
                segments.add(name);
            }
        });
        return segments;
    }

    /** Tells which segments take over from a finished one; none if the stream ends there, or reading does. */
    void follow(String segment, List<Follower> followers) {
        Entry entry = entries.get(segment);
        if (entry == null) {
            return;
        }
        entry.successors =
                followers.stream().map(follower -> follower.split().splitId()).toList();
        for (Follower follower : followers) {
            entries.computeIfAbsent(
                    follower.split().splitId(), absent -> new Entry(follower.split(), follower.predecessors()));
        }
        forget();
    }

    /**
     * A reader was reset to its last complete checkpoint.
     *
     * @param given what it was assigned since that checkpoint
     */
    void reset(int reader, Collection<SegmentSplit> given) {
        readers.remove(reader);
        awaited.add(reader);
        for (Entry entry : entries.values()) {
            if (entry.phase == Phase.READ && entry.reader == reader) {
                entry.phase = Phase.LOST;
            }
        }
        given.forEach(split -> reopen(reader, split));
    }

    /**
     * A reader has started, without any segments.
     *
     * @param reported the segments in its checkpoint
     */
    void register(int reader, Collection<SegmentSplit> reported) {
        awaited.remove(reader);
        readers.add(reader);
        for (SegmentSplit split : reported) {
            if (split.isFinished()) {
                refinish(reader, split);
            } else {
                reopen(reader, split);
            }
        }
    }

    /** A reader will get no more segments, and may end. */
    void retire(int reader) {
        readers.remove(reader);
    }

    private void reopen(int reader, SegmentSplit split) {
        Entry entry = entries.computeIfAbsent(split.splitId(), absent -> new Entry(split, Set.of()));
        if (entry.phase == Phase.LOST || (entry.phase == Phase.FINISHED && entry.reader == reader)) {
            entry.free(split);
        }
    }

    private void refinish(int reader, SegmentSplit split) {
        Entry entry = entries.get(split.splitId());
        if (entry == null) {
            entry = new Entry(split, Set.of());
            entries.put(split.splitId(), entry);
            // Not for good: the reader may be reset to the same checkpoint once more.
            entry.finish(reader, split.offset());
        } else if (entry.phase == Phase.LOST || entry.phase == Phase.FREE) {
            entry.finish(reader, split.offset());
        }
    }

    /** Begins a checkpoint: what it has to have of the segments that are with no reader. */
    List<KnownSegment> checkpoint(long number) {
        List<KnownSegment> known = new ArrayList<>();
        List<String> finished = new ArrayList<>();
        entries.forEach((name, entry) -> {
            if (entry.phase != Phase.READ) {
                known.add(new KnownSegment(
                        entry.split, List.copyOf(entry.predecessors), Optional.ofNullable(entry.successors)));
            }
            if (entry.phase == Phase.FINISHED && entry.reader != NOBODY) {
                finished.add(name);
            }
        });
        finishedAt.put(number, finished);
        return known;
    }

    /** A checkpoint is complete: what was finished when it began stays finished. */
    void complete(long number) {
        for (String segment : Objects.requireNonNullElse(finishedAt.get(number), List.<String>of())) {
            Entry entry = entries.get(segment);
            if (entry != null && entry.phase == Phase.FINISHED) {
                entry.reader = NOBODY;
            }
        }
        finishedAt.headMap(number, true).clear();
        forget();
    }

    /** A checkpoint has failed. */
    void abort(long number) {
        finishedAt.remove(number);
    }

    /**
     * Forgets segments that are finished for good when all their successors have begun. These do not wait for them any more. Until
     * then a stream cut has to name them.
     */
    private void forget() {
        entries.entrySet().removeIf(one -> {
            Entry entry = one.getValue();
            List<String> successors = entry.successors;
            if (entry.phase != Phase.FINISHED
                    || entry.reader != NOBODY
                    || successors == null
                    || successors.stream().anyMatch(this::isFree)) {
                return false;
            }
            for (String successor : successors) {
                Entry next = entries.get(successor);
                if (next != null) {
                    next.predecessors.remove(one.getKey());
                }
            }
            return true;
        });
    }

    private boolean isFree(String segment) {
        Entry entry = entries.get(segment);
        return entry != null && entry.phase == Phase.FREE;
    }

    /** Who has started, and was neither reset nor retired since. */
    Set<Integer> readers() {
        return Collections.unmodifiableSet(readers);
    }

    /**
     * Assigns what can be assigned. If several readers may have a segment, none gets more than its share of all that can be read now,
     * and neighbours in a stream go to the same reader, so that most of those that will be merged have one.
     *
     * @param parallelism number of readers that there will be; all that may have segments must be back, others may come later
     * @param handOverWaitMillis the bound in rule 7
     * @return new segments of readers
     */
    Map<Integer, List<SegmentSplit>> assign(int parallelism, long nowMillis, long handOverWaitMillis) {
        Map<Integer, List<SegmentSplit>> assigned = new LinkedHashMap<>();
        if (!awaited.isEmpty() || readers.isEmpty()) {
            return assigned;
        }
        List<Entry> ready = new ArrayList<>();
        Map<Integer, Integer> loads = new TreeMap<>();
        readers.forEach(reader -> loads.put(reader, 0));
        for (Entry entry : entries.values()) {
            if (entry.phase == Phase.READ) {
                loads.merge(entry.reader, 1, Integer::sum);
            } else if (isReady(entry)) {
                ready.add(entry);
            }
        }
        int open = ready.size() + loads.values().stream().mapToInt(load -> load).sum();
        int share = (open + parallelism - 1) / parallelism;
        ready.sort(Comparator.comparing((Entry entry) -> SegmentNames.stream(entry.split.splitId()))
                .thenComparing(entry -> entry.split.low())
                .thenComparing(entry -> entry.split.splitId()));
        int last = NOBODY;
        for (Entry entry : ready) {
            if (entry.readyMillis == NOT_READY) {
                entry.readyMillis = nowMillis;
            }
            int reader = nowMillis - entry.readyMillis >= handOverWaitMillis ? ANYBODY : whoMay(entry);
            if (reader == ANYBODY) {
                reader = choose(entry, loads, last, share);
            }
            if (reader != NOBODY) {
                entry.phase = Phase.READ;
                entry.reader = reader;
                loads.merge(reader, 1, Integer::sum);
                assigned.computeIfAbsent(reader, absent -> new ArrayList<>()).add(entry.split);
                last = reader;
            }
        }
        return assigned;
    }

    private boolean isReady(Entry entry) {
        return entry.phase == Phase.FREE
                && entry.predecessors.stream().allMatch(name -> {
                    Entry before = entries.get(name);
                    return before != null && isFollowed(before);
                });
    }

    /** Else a segment could be forgotten, and then follow from a predecessor whose successors were still unknown. */
    private static boolean isFollowed(Entry entry) {
        return entry.phase == Phase.FINISHED && entry.successors != null;
    }

    /** The reader that alone may have a segment now, by rule 7. */
    private int whoMay(Entry entry) {
        int only = ANYBODY;
        for (String name : entry.predecessors) {
            Entry before = entries.get(name);
            if (before != null && before.reader != NOBODY) {
                if (only != ANYBODY && only != before.reader) {
                    return NOBODY;
                }
                only = before.reader;
            }
        }
        return only;
    }

    private int choose(Entry entry, Map<Integer, Integer> loads, int last, int share) {
        List<Integer> finishers = entry.predecessors.stream()
                .map(entries::get)
                .filter(before -> before != null && loads.containsKey(before.finisher))
                .map(before -> before.finisher)
                .toList();
        if (finishers.isEmpty() && loads.getOrDefault(last, share) < share) {
            return last;
        }
        return loads.entrySet().stream()
                .filter(load -> finishers.isEmpty() ? load.getValue() < share : finishers.contains(load.getKey()))
                .min(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(NOBODY);
    }

    /** Segments that wait for nothing but a complete checkpoint, by rule 7. */
    Set<String> awaitingCheckpoint() {
        Set<String> waiting = new HashSet<>();
        entries.forEach((name, entry) -> {
            if (isReady(entry) && whoMay(entry) == NOBODY) {
                waiting.add(name);
            }
        });
        return waiting;
    }

    /** Whether a stream may have segments that are {@linkplain #open open}. Any stream may while a reader is awaited. */
    Predicate<String> openStreams() {
        if (!awaited.isEmpty()) {
            return stream -> true;
        }
        return open().stream().map(SegmentNames::stream).collect(Collectors.toSet())::contains;
    }

    /** Whether all that follows a finished segment is being read, or was. */
    boolean isPassed(String segment) {
        Entry entry = entries.get(segment);
        List<String> successors = entry == null ? List.of() : entry.successors;
        return successors != null && successors.stream().noneMatch(this::isFree);
    }

    /** Whether everything has been read, and nothing follows. */
    boolean isDone() {
        return entries.values().stream().allMatch(SegmentLedger::isFollowed);
    }

    /** Segments that are read, wait to be read, or are finished without that their successors are known. */
    List<String> open() {
        List<String> open = new ArrayList<>();
        entries.forEach((name, entry) -> {
            if (!isFollowed(entry)) {
                open.add(name);
            }
        });
        return open;
    }

    /** Number of segments that no reader has, though they are not finished. */
    long unassigned() {
        return entries.values().stream()
                .filter(entry -> entry.phase == Phase.FREE || entry.phase == Phase.LOST)
                .count();
    }
}
