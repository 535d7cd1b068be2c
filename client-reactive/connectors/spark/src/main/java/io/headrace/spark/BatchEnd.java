/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.Successor;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Computes a batch's end offsets from its start offsets. Tasks run in parallel, so a segment with events in this batch
 * defers its successors to the next one. As a result, the segments of a batch have disjoint key ranges. Segments that
 * were replaced together are removed together, once all are fully read.
 */
final class BatchEnd {
    private final SortedMap<Long, Long> target;
    private final SegmentGraph graph;

    /** Offsets by segment ID. */
    private final SortedMap<Long, Long> places;

    /** The segments in {@link #places} that earlier batches have fully read. */
    private final SortedSet<Long> finished = new TreeSet<>();

    private final Deque<Long> open;

    private BatchEnd(SortedMap<Long, Long> start, SortedMap<Long, Long> target, SegmentGraph graph) {
        this.target = target;
        this.graph = graph;
        this.places = new TreeMap<>(start);
        this.open = new ArrayDeque<>(start.keySet());
    }

    /**
     * Returns the end offsets by segment ID. The batch covers each segment from its start offset to its end offset;
     * segments missing from {@code start} begin at 0.
     *
     * @param target the offsets to read up to, by segment ID
     */
    static SortedMap<Long, Long> of(SortedMap<Long, Long> start, SortedMap<Long, Long> target, SegmentGraph graph) {
        return new BatchEnd(start, target, graph).find();
    }

    private SortedMap<Long, Long> find() {
        while (!open.isEmpty()) {
            long segment = open.remove();
            Long last = target.get(segment);
            long begin = places.getOrDefault(segment, 0L);
            long end = last != null ? last : graph.end(segment).orElse(begin);
            if (end > begin) {
                places.put(segment, end);
            } else if (last == null) {
                finished.add(segment);
                replace(segment);
            }
        }
        return places;
    }

    /** Replaces a segment, and all segments sealed with it, with their successors if all are finished. */
    private void replace(long segment) {
        SortedSet<Long> replaced = new TreeSet<>();
        SortedSet<Long> successors = new TreeSet<>();
        Deque<Long> left = new ArrayDeque<>(List.of(segment));
        while (!left.isEmpty()) {
            long one = left.remove();
            if (!replaced.add(one)) {
                continue;
            }
            for (Successor successor : graph.successors(one)) {
                successors.add(successor.segment().id());
                for (long predecessor : successor.predecessors()) {
                    if (finished.contains(predecessor)) {
                        left.add(predecessor);
                    } else if (places.containsKey(predecessor) || isAhead(predecessor)) {
                        return;
                    }
                    // Otherwise the predecessor is before the starting position.
                }
            }
        }
        if (!successors.isEmpty()) {
            places.keySet().removeAll(replaced);
            for (long successor : successors) {
                if (places.putIfAbsent(successor, 0L) == null) {
                    open.add(successor);
                }
            }
        }
    }

    /** Returns whether a segment is a direct or indirect successor of a segment being read. */
    private boolean isAhead(long segment) {
        SortedSet<Long> passed = new TreeSet<>(places.keySet());
        while (!passed.isEmpty() && passed.first() < segment) {
            long oldest = passed.first();
            passed.remove(oldest);
            for (Successor successor : graph.successors(oldest)) {
                passed.add(successor.segment().id());
            }
            if (passed.contains(segment)) {
                return true;
            }
        }
        return false;
    }
}
