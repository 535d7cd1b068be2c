/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.spi.ReadFrontier;
import io.headrace.client.spi.Successor;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Computes a batch's end offsets from its start offsets. Tasks run in parallel, so a segment with events in this batch
 * defers its successors to the next one. As a result, the segments of a batch have disjoint key ranges. Segments that
 * were replaced together are removed together, once all are fully read.
 */
final class BatchEndCalculator {
    private final SortedMap<Long, Long> target;
    private final SegmentGraph graph;
    private final ReadFrontier frontier;

    /** Offsets by segment ID. */
    private final SortedMap<Long, Long> offsets;

    /** The segments in {@link #offsets} that earlier batches have fully read. */
    private final SortedSet<Long> finished = new TreeSet<>();

    private final Deque<Long> open;

    private BatchEndCalculator(SortedMap<Long, Long> start, SortedMap<Long, Long> target, SegmentGraph graph) {
        this.target = target;
        this.graph = graph;
        this.frontier = ReadFrontier.blocking(graph::successors, Map.of());
        this.offsets = new TreeMap<>(start);
        this.open = new ArrayDeque<>(start.keySet());
    }

    /**
     * Returns the end offsets by segment ID. The batch covers each segment from its start offset to its end offset;
     * segments missing from {@code start} begin at 0.
     *
     * @param target the offsets to read up to, by segment ID
     */
    static SortedMap<Long, Long> compute(
            SortedMap<Long, Long> start, SortedMap<Long, Long> target, SegmentGraph graph) {
        return new BatchEndCalculator(start, target, graph).find();
    }

    private SortedMap<Long, Long> find() {
        while (!open.isEmpty()) {
            long segment = open.remove();
            Long last = target.get(segment);
            long begin = offsets.getOrDefault(segment, 0L);
            long end = last != null ? last : graph.end(segment).orElse(begin);
            if (end > begin) {
                offsets.put(segment, end);
            } else if (last == null) {
                finished.add(segment);
                replace(segment);
            }
        }
        return offsets;
    }

    /** Replaces a segment, and all segments sealed with it, with their successors if all are finished. */
    private void replace(long segment) {
        SortedSet<Long> replaced = new TreeSet<>();
        SortedSet<Long> successors = new TreeSet<>();
        Deque<Long> queue = new ArrayDeque<>(List.of(segment));
        while (!queue.isEmpty()) {
            long current = queue.remove();
            if (!replaced.add(current)) {
                continue;
            }
            for (Successor successor : ReadFrontier.resultOf(frontier.successors(current, offsets.keySet()))) {
                successors.add(successor.segment().id());
                boolean isStarted = offsets.containsKey(successor.segment().id());
                for (long predecessor : successor.predecessors()) {
                    if (finished.contains(predecessor)) {
                        queue.add(predecessor);
                    } else if (offsets.containsKey(predecessor) || !isStarted) {
                        return;
                    }
                    // Otherwise the predecessor is before the starting position.
                }
            }
        }
        if (!successors.isEmpty()) {
            offsets.keySet().removeAll(replaced);
            for (long successor : successors) {
                if (offsets.putIfAbsent(successor, 0L) == null) {
                    open.add(successor);
                }
            }
        }
    }
}
