/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Combines the enumerator's and subtasks' checkpoint positions into one stream cut per stream, usable by any client.
 * Not thread-safe.
 */
final class CheckpointCutCollector {

    private static final class PendingCheckpoint {
        private final List<KnownSegment> known;
        private final Map<String, Long> open = new TreeMap<>();
        private final Map<String, Long> finished = new TreeMap<>();
        private final Set<Integer> subtasks = new HashSet<>();

        PendingCheckpoint(List<KnownSegment> known) {
            this.known = known;
        }
    }

    private final SortedMap<Long, PendingCheckpoint> checkpoints = new TreeMap<>();

    /**
     * Starts tracking a checkpoint.
     *
     * @param known the segments in the enumerator's snapshot
     */
    void begin(long checkpoint, List<KnownSegment> known) {
        checkpoints.put(checkpoint, new PendingCheckpoint(known));
    }

    void add(int subtask, CheckpointPositionsEvent positions) {
        PendingCheckpoint pending = checkpoints.get(positions.checkpoint());
        if (pending != null) {
            pending.open.putAll(positions.open());
            pending.finished.putAll(positions.finished());
            pending.subtasks.add(subtask);
        }
    }

    void abort(long checkpoint) {
        checkpoints.remove(checkpoint);
    }

    /**
     * Returns the stream cuts of a completed checkpoint, or an empty list if any subtask has not reported its
     * positions.
     */
    List<StreamCut> complete(long checkpoint, int subtasks) {
        PendingCheckpoint pending = checkpoints.get(checkpoint);
        checkpoints.headMap(checkpoint + 1).clear();
        return pending == null || pending.subtasks.size() < subtasks ? List.of() : buildCuts(pending);
    }

    private static List<StreamCut> buildCuts(PendingCheckpoint pending) {
        Map<String, Long> positions = new TreeMap<>(pending.open);
        positions.putAll(pending.finished);
        Set<String> started = new HashSet<>(pending.open.keySet());
        Set<String> finished = new HashSet<>();
        for (KnownSegment entry : pending.known) {
            if (entry.split().isFinished()) {
                finished.add(entry.split().splitId());
            }
        }
        for (KnownSegment entry : pending.known) {
            // A segment with unfinished predecessors is omitted, because they cover its key range.
            if (!entry.split().isFinished() && finished.containsAll(entry.predecessors())) {
                started.add(entry.split().splitId());
                positions.put(entry.split().splitId(), entry.split().offset());
            }
        }
        for (KnownSegment entry : pending.known) {
            boolean isSuperseded = entry.successors()
                    .filter(successors -> !successors.isEmpty() && started.containsAll(successors))
                    .isPresent();
            if (entry.split().isFinished() && !isSuperseded) {
                positions.put(entry.split().splitId(), entry.split().offset());
            }
        }
        SortedMap<String, Map<Long, Long>> byStream = new TreeMap<>();
        positions.forEach(
                (segment, offset) -> byStream.computeIfAbsent(SegmentNames.stream(segment), absent -> new TreeMap<>())
                        .put(SegmentNames.id(segment), offset));
        List<StreamCut> cuts = new ArrayList<>();
        byStream.forEach((stream, offsets) -> cuts.add(new StreamCut(StreamName.of(stream), offsets)));
        return cuts;
    }
}
