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
 * Finds out where a batch ends that begins at some place of a stream. A segment with events in this batch is followed by its
 * successors in the next one, since the tasks of a batch run side by side. So the segments of a batch have no routing key in
 * common. Segments that were replaced together are left together, when all of them were read.
 */
final class BatchEnd {
    private final SortedMap<Long, Long> target;
    private final SegmentGraph graph;

    /** Offsets by segment. */
    private final SortedMap<Long, Long> places;

    /** Segments of {@link #places} that were read to their ends by earlier batches. */
    private final SortedSet<Long> finished = new TreeSet<>();

    private final Deque<Long> open;

    private BatchEnd(SortedMap<Long, Long> start, SortedMap<Long, Long> target, SegmentGraph graph) {
        this.target = target;
        this.graph = graph;
        this.places = new TreeMap<>(start);
        this.open = new ArrayDeque<>(start.keySet());
    }

    /**
     * Where a batch ends, by segment. Its events are those between the two offsets of a segment; segments that are not in {@code
     * start} begin at 0.
     *
     * @param target where the stream ends as far as it is read, by segment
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

    /** Puts successors in the place of a segment, and of those that were replaced with it, if all of them are finished. */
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
                    // Else the reading has begun behind it.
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

    /** Whether a segment follows one of those that are read, directly or indirectly. */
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
