/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.flink.source.HandoverPolicy.KeyOrder;
import io.headrace.flink.source.SegmentLedger.SuccessorSplit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A randomized simulation of the ledger under stream scaling and reader resets. As in Flink, messages from the ledger
 * are aligned with checkpoints, but messages from readers are not.
 */
final class SegmentLedgerSimulation {
    private static final int MAX_STEPS = 8000;
    private static final int MAX_FAILURES = 6;
    private static final int MAX_EVENTS = 4;

    enum FailureMode {
        /** The ledger and all readers are restored from the last checkpoint. */
        GLOBAL,
        /** All readers are restored, but not the ledger. */
        REGION,
        /** A random mix of global and region failures. */
        MIXED,
        /** A single reader is restored. */
        PARTIAL
    }

    /** The ledger's rules, which tests disable one at a time. */
    enum Rule {
        KEEP_FINISHED,
        WAIT_FOR_PREDECESSORS,
        AWAIT_READERS,
        UNDO,
        ACCEPT_REPORTS,
        TRACK_FINISHER,
        WAIT_FOR_CHECKPOINT
    }

    enum Outcome {
        CORRECT,
        STUCK,
        DUPLICATED,
        LOST,
        OUT_OF_ORDER
    }

    /** An event, identified by segment and offset. */
    private record Event(String segment, long offset) {}

    /** A simulated subtask and its state. */
    private static final class Reader {
        final Map<String, Long> open = new TreeMap<>();
        final Map<String, Long> finished = new TreeMap<>();
        final List<Event> emitted = new ArrayList<>();

        Reader copy() {
            Reader copy = new Reader();
            copy.open.putAll(open);
            copy.finished.putAll(finished);
            copy.emitted.addAll(emitted);
            return copy;
        }

        List<SegmentSplit> report() {
            List<SegmentSplit> splits = new ArrayList<>();
            open.forEach((name, offset) -> splits.add(split(name, offset, false)));
            finished.forEach((name, offset) -> splits.add(split(name, offset, true)));
            return splits;
        }
    }

    /** A message to a reader. A message without a segment is a checkpoint barrier. */
    private record ReaderMessage(long barrier, String segment, long offset, boolean isAcknowledgement) {}

    /** A message to the ledger: either a registration with restored splits or a finished segment. */
    private record LedgerMessage(int reader, List<SegmentSplit> report, String finished, long length) {}

    private static final class Checkpoint {
        final long number;
        final List<KnownSegment> ledger;
        final Map<Integer, Reader> readers = new TreeMap<>();

        Checkpoint(long number, List<KnownSegment> ledger) {
            this.number = number;
            this.ledger = ledger;
        }
    }

    private final Random random;
    private final FailureMode failureMode;
    private final KeyOrder keyOrder;
    private final Set<Rule> disabledRules;

    private final Map<String, Set<Integer>> cells = new LinkedHashMap<>();
    private final Map<String, Set<String>> predecessors = new HashMap<>();
    private final Map<String, Integer> lengths = new HashMap<>();
    private final List<String> roots = new ArrayList<>();

    private SegmentLedger ledger;
    private final List<Reader> readers = new ArrayList<>();
    private final List<Deque<ReaderMessage>> toReaders = new ArrayList<>();
    private final List<List<ReaderMessage>> held = new ArrayList<>();
    private final List<LedgerMessage> toLedger = new ArrayList<>();
    private final Set<Integer> registered = new TreeSet<>();

    /**
     * Models the Flink coordinator's assignment tracking, keyed by the checkpoint that will include each assignment.
     */
    private final TreeMap<Long, Map<Integer, Map<String, Long>>> assignments = new TreeMap<>();

    private Checkpoint last;
    private @Nullable Checkpoint pending;
    private long lastCheckpointId;
    private int failureCount;
    private boolean isOutOfOrder;

    SegmentLedgerSimulation(long seed, FailureMode failureMode, KeyOrder keyOrder, Set<Rule> disabledRules) {
        this.random = new Random(seed);
        this.failureMode = failureMode;
        this.keyOrder = keyOrder;
        this.disabledRules = disabledRules;
        scaleRandomly();
        int parallelism = 1 + random.nextInt(3);
        last = new Checkpoint(0, List.of());
        for (int i = 0; i < parallelism; i++) {
            readers.add(new Reader());
            last.readers.put(i, new Reader());
            toReaders.add(new ArrayDeque<>());
            held.add(new ArrayList<>());
            toLedger.add(new LedgerMessage(i, List.of(), "", 0));
        }
        assignments.put(1L, new HashMap<>());
        ledger = new SegmentLedger();
        addRootSegments();
    }

    private static <K, V> V getRequired(Map<K, V> map, K key) {
        return Objects.requireNonNull(map.get(key));
    }

    private void addRootSegments() {
        ledger.addInitialSegments(
                roots.stream().map(name -> split(name, 0, false)).toList());
    }

    /** Generates a random scaling history over a key space of four cells. */
    private void scaleRandomly() {
        List<String> live = new ArrayList<>(List.of(segment(Set.of(0, 1), 0), segment(Set.of(2, 3), 0)));
        live.forEach(name -> predecessors.put(name, Set.of()));
        roots.addAll(live);
        for (int epoch = 1 + random.nextInt(4); epoch > 0; epoch--) {
            List<String> sealed = new ArrayList<>(live);
            Collections.shuffle(sealed, random);
            sealed = sealed.subList(0, 1 + random.nextInt(Math.min(2, live.size())));
            Set<Integer> covered = new TreeSet<>();
            sealed.forEach(name -> covered.addAll(getRequired(cells, name)));
            List<Integer> all = List.copyOf(covered);
            int cut = random.nextInt(all.size() + 1);
            live.removeAll(sealed);
            for (List<Integer> part : List.of(all.subList(0, cut), all.subList(cut, all.size()))) {
                if (!part.isEmpty()) {
                    String name = segment(Set.copyOf(part), epoch);
                    Set<String> before = new TreeSet<>();
                    for (String candidate : sealed) {
                        if (part.stream().anyMatch(getRequired(cells, candidate)::contains)) {
                            before.add(candidate);
                        }
                    }
                    predecessors.put(name, before);
                    live.add(name);
                }
            }
        }
    }

    private String segment(Set<Integer> covered, int epoch) {
        String name = "s/a/" + cells.size() + ".#epoch." + epoch;
        cells.put(name, covered);
        lengths.put(name, random.nextInt(MAX_EVENTS + 1));
        return name;
    }

    private static SegmentSplit split(String name, long offset, boolean isFinished) {
        return new SegmentSplit(name, 0, offset, Long.MAX_VALUE, isFinished);
    }

    Outcome run() {
        for (int step = 0; step < MAX_STEPS; step++) {
            if (isFinished()) {
                return outcome();
            }
            double roll = random.nextDouble();
            if (roll < 0.30) {
                read(random.nextInt(readers.size()));
            } else if (roll < 0.45) {
                deliverToLedger();
            } else if (roll < 0.50) {
                resolveSuccessors();
            } else if (roll < 0.65) {
                assign(step);
            } else if (roll < 0.85) {
                deliverToReader(random.nextInt(readers.size()));
            } else if (roll < 0.95) {
                beginCheckpoint();
            } else if (failureCount < MAX_FAILURES && random.nextInt(4) == 0) {
                fail();
            }
        }
        return Outcome.STUCK;
    }

    private boolean isFinished() {
        return registered.size() == readers.size()
                && ledger.isDone()
                && toLedger.isEmpty()
                && readers.stream().allMatch(reader -> reader.open.isEmpty());
    }

    private Outcome outcome() {
        List<Event> all = new ArrayList<>();
        readers.forEach(reader -> all.addAll(reader.emitted));
        if (new HashSet<>(all).size() < all.size()) {
            return Outcome.DUPLICATED;
        }
        if (all.size() < lengths.values().stream().mapToInt(length -> length).sum()) {
            return Outcome.LOST;
        }
        return isOutOfOrder ? Outcome.OUT_OF_ORDER : Outcome.CORRECT;
    }

    /** Emits a reader's next event or finishes a segment. */
    private void read(int number) {
        Reader reader = readers.get(number);
        if (reader.open.isEmpty()) {
            return;
        }
        String name = pick(reader.open.keySet());
        long offset = getRequired(reader.open, name);
        if (offset < getRequired(lengths, name)) {
            isOutOfOrder |= getRequired(predecessors, name).stream().anyMatch(before -> !isRead(before));
            reader.emitted.add(new Event(name, offset));
            reader.open.put(name, offset + 1);
            return;
        }
        reader.open.remove(name);
        if (!disabledRules.contains(Rule.KEEP_FINISHED)) {
            reader.finished.put(name, offset);
        }
        toLedger.add(new LedgerMessage(number, List.of(), name, offset));
    }

    private boolean isRead(String name) {
        Set<Event> seen = new HashSet<>();
        readers.forEach(reader -> seen.addAll(reader.emitted));
        for (int i = 0; i < getRequired(lengths, name); i++) {
            if (!seen.contains(new Event(name, i))) {
                return false;
            }
        }
        return true;
    }

    private String pick(Collection<String> names) {
        return List.copyOf(new TreeSet<>(names)).get(random.nextInt(names.size()));
    }

    /** Delivers one message to the ledger, preserving per-reader order. */
    private void deliverToLedger() {
        if (toLedger.isEmpty()) {
            return;
        }
        int reader = toLedger.get(random.nextInt(toLedger.size())).reader;
        LedgerMessage message = toLedger.stream()
                .filter(candidate -> candidate.reader == reader)
                .findFirst()
                .orElseThrow();
        toLedger.remove(message);
        if (message.finished.isEmpty()) {
            registered.add(reader);
            ledger.register(
                    reader, disabledRules.contains(Rule.ACCEPT_REPORTS) ? List.of() : filterRollbacks(message.report));
        } else {
            ledger.finish(reader, message.finished, message.length);
            send(reader, new ReaderMessage(0, message.finished, 0, true));
        }
    }

    /** Filters out the splits that would trigger a rollback if {@link Rule#UNDO} is disabled. */
    private List<SegmentSplit> filterRollbacks(Collection<SegmentSplit> splits) {
        Set<String> open = new HashSet<>(ledger.openSegments());
        Set<String> known = new HashSet<>();
        ledger.checkpoint(-1).forEach(candidate -> known.add(candidate.split().splitId()));
        return splits.stream()
                .filter(candidate -> !disabledRules.contains(Rule.UNDO)
                        || open.contains(candidate.splitId())
                        || !known.contains(candidate.splitId()))
                .toList();
    }

    /**
     * Resolves one segment's successors. Like the real search, it includes only predecessors that are open or yet to be
     * read, and treats the others as preceding the starting position.
     */
    private void resolveSuccessors() {
        List<String> unresolved = ledger.awaitingSuccessors();
        if (!unresolved.isEmpty()) {
            String name = pick(unresolved);
            List<String> open = ledger.openSegments();
            List<SuccessorSplit> successors = new ArrayList<>();
            predecessors.forEach((candidate, before) -> {
                if (before.contains(name)) {
                    List<String> awaited = disabledRules.contains(Rule.WAIT_FOR_PREDECESSORS)
                            ? List.of()
                            : before.stream()
                                    .filter(segment -> isWithin(segment, open))
                                    .toList();
                    successors.add(new SuccessorSplit(split(candidate, 0, false), awaited));
                }
            });
            ledger.setSuccessors(name, successors);
        }
    }

    private boolean isWithin(String segment, List<String> open) {
        return open.contains(segment)
                || getRequired(predecessors, segment).stream().anyMatch(before -> isWithin(before, open));
    }

    private void assign(long now) {
        ledger.setPolicy(new HandoverPolicy(
                disabledRules.contains(Rule.WAIT_FOR_CHECKPOINT) ? KeyOrder.NONE : keyOrder,
                keyOrder != KeyOrder.BY_SUBTASK));
        ledger.assign(readers.size(), now)
                .forEach((reader, splits) -> splits.forEach(split -> {
                    assignments
                            .lastEntry()
                            .getValue()
                            .computeIfAbsent(reader, absent -> new TreeMap<>())
                            .put(split.splitId(), split.offset());
                    send(reader, new ReaderMessage(0, split.splitId(), split.offset(), false));
                }));
    }

    /** Sends a message to a reader. Messages are held between the ledger's snapshot and the barrier. */
    private void send(int reader, ReaderMessage message) {
        Checkpoint checkpoint = pending;
        if (checkpoint != null && !checkpoint.readers.containsKey(reader)) {
            held.get(reader).add(message);
        } else {
            toReaders.get(reader).add(message);
        }
    }

    private void deliverToReader(int number) {
        ReaderMessage message = toReaders.get(number).poll();
        if (message == null) {
            return;
        }
        Reader reader = readers.get(number);
        if (message.barrier > 0) {
            onBarrier(number, reader);
        } else if (message.isAcknowledgement) {
            reader.finished.remove(message.segment);
        } else {
            reader.open.put(message.segment, message.offset);
        }
    }

    private void beginCheckpoint() {
        if (pending == null && registered.size() == readers.size()) {
            lastCheckpointId++;
            pending = new Checkpoint(lastCheckpointId, ledger.checkpoint(lastCheckpointId));
            assignments.put(lastCheckpointId + 1, new HashMap<>());
            toReaders.forEach(queue -> queue.add(new ReaderMessage(lastCheckpointId, "", 0, false)));
            if (disabledRules.contains(Rule.TRACK_FINISHER)) {
                ledger.complete(lastCheckpointId);
            }
        }
    }

    private void onBarrier(int number, Reader reader) {
        Checkpoint checkpoint = Objects.requireNonNull(pending);
        checkpoint.readers.put(number, reader.copy());
        toReaders.get(number).addAll(held.get(number));
        held.get(number).clear();
        if (checkpoint.readers.size() == readers.size()) {
            last = checkpoint;
            pending = null;
            assignments.headMap(last.number, true).clear();
            ledger.complete(last.number);
        }
    }

    private void fail() {
        failureCount++;
        pending = null;
        boolean isGlobal =
                failureMode == FailureMode.GLOBAL || (failureMode == FailureMode.MIXED && random.nextBoolean());
        List<Integer> victims = new ArrayList<>();
        for (int i = 0; i < readers.size(); i++) {
            // Aborting a checkpoint releases the held messages.
            toReaders.get(i).removeIf(message -> message.barrier > 0);
            toReaders.get(i).addAll(held.get(i));
            held.get(i).clear();
            victims.add(i);
        }
        if (failureMode == FailureMode.PARTIAL) {
            victims = List.of(random.nextInt(readers.size()));
        }
        List<Integer> lost = victims;
        toLedger.removeIf(message -> lost.contains(message.reader));
        registered.removeAll(lost);
        lost.forEach(reader -> toReaders.get(reader).clear());
        if (isGlobal) {
            restoreLedger();
        } else {
            lost.forEach(reader -> ledger.reset(reader, filterRollbacks(revokeAssignments(reader))));
        }
        for (int reader : lost) {
            Reader restored = getRequired(last.readers, reader).copy();
            toLedger.add(new LedgerMessage(reader, restored.report(), "", 0));
            restored.open.clear();
            restored.finished.clear();
            readers.set(reader, restored);
            if (disabledRules.contains(Rule.AWAIT_READERS)) {
                ledger.register(reader, List.of());
            }
        }
    }

    private void restoreLedger() {
        ledger = new SegmentLedger();
        if (last.number == 0) {
            addRootSegments();
        } else {
            ledger.restore(last.ledger, readers.size());
        }
        assignments.clear();
        assignments.put(lastCheckpointId + 1, new HashMap<>());
    }

    /** Removes and returns the splits assigned to a reader since the last checkpoint. */
    private List<SegmentSplit> revokeAssignments(int reader) {
        List<SegmentSplit> splits = new ArrayList<>();
        assignments.values().forEach(byReader -> {
            Map<String, Long> assigned = byReader.remove(reader);
            if (assigned != null) {
                assigned.forEach((name, offset) -> splits.add(split(name, offset, false)));
            }
        });
        return splits;
    }
}
