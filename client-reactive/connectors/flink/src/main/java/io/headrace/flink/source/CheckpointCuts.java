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
final class CheckpointCuts {

    private static final class Parts {
        private final List<KnownSegment> known;
        private final Map<String, Long> open = new TreeMap<>();
        private final Map<String, Long> finished = new TreeMap<>();
        private final Set<Integer> subtasks = new HashSet<>();

        Parts(List<KnownSegment> known) {
            this.known = known;
        }
    }

    private final SortedMap<Long, Parts> checkpoints = new TreeMap<>();

    /**
     * Starts tracking a checkpoint.
     *
     * @param known the segments in the enumerator's snapshot
     */
    void begin(long checkpoint, List<KnownSegment> known) {
        checkpoints.put(checkpoint, new Parts(known));
    }

    void add(int subtask, PlacesAtCheckpoint places) {
        Parts parts = checkpoints.get(places.checkpoint());
        if (parts != null) {
            parts.open.putAll(places.open());
            parts.finished.putAll(places.finished());
            parts.subtasks.add(subtask);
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
        Parts parts = checkpoints.get(checkpoint);
        checkpoints.headMap(checkpoint + 1).clear();
        return parts == null || parts.subtasks.size() < subtasks ? List.of() : cuts(parts);
    }

    private static List<StreamCut> cuts(Parts parts) {
        Map<String, Long> places = new TreeMap<>(parts.open);
        places.putAll(parts.finished);
        Set<String> begun = new HashSet<>(parts.open.keySet());
        Set<String> finished = new HashSet<>();
        for (KnownSegment one : parts.known) {
            if (one.split().isFinished()) {
                finished.add(one.split().splitId());
            }
        }
        for (KnownSegment one : parts.known) {
            // A segment with unfinished predecessors is omitted, because they cover its key range.
            if (!one.split().isFinished() && finished.containsAll(one.predecessors())) {
                begun.add(one.split().splitId());
                places.put(one.split().splitId(), one.split().offset());
            }
        }
        for (KnownSegment one : parts.known) {
            boolean isPassed = one.successors()
                    .filter(successors -> !successors.isEmpty() && begun.containsAll(successors))
                    .isPresent();
            if (one.split().isFinished() && !isPassed) {
                places.put(one.split().splitId(), one.split().offset());
            }
        }
        SortedMap<String, Map<Long, Long>> byStream = new TreeMap<>();
        places.forEach(
                (segment, offset) -> byStream.computeIfAbsent(SegmentNames.stream(segment), absent -> new TreeMap<>())
                        .put(SegmentNames.id(segment), offset));
        List<StreamCut> cuts = new ArrayList<>();
        byStream.forEach((stream, offsets) -> cuts.add(new StreamCut(StreamName.of(stream), offsets)));
        return cuts;
    }
}
