/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.epochs;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCut;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Generates a random stream history and simulates readers that traverse it. */
public final class RandomStreamHistory {
    private final Random random;
    private final EpochGraph graph = new EpochGraph();

    public RandomStreamHistory(long seed) {
        random = new Random(seed);
        int first = 1 + random.nextInt(4);
        List<SegmentRange> segments = new ArrayList<>();
        for (SegmentRange range : Transition.equalRanges(first)) {
            segments.add(new SegmentRange(SegmentName.id(0, segments.size()), range.low(), range.high()));
        }
        graph.add(new Epoch(0, 0, 1, segments));
        for (int epochs = random.nextInt(8); epochs > 0; epochs--) {
            if (random.nextInt(5) == 0) {
                roll();
            } else {
                scale();
            }
        }
    }

    public EpochGraph graph() {
        return graph;
    }

    /** Replaces adjacent segments with a random number of new segments. */
    private void scale() {
        List<SegmentRange> current = graph.last().segments();
        int from = random.nextInt(current.size());
        int to = Math.min(current.size(), from + 1 + random.nextInt(3));
        Set<Long> sealed = new HashSet<>();
        current.subList(from, to).forEach(s -> sealed.add(s.id()));
        double low = current.get(from).low();
        double high = current.get(to - 1).high();
        int pieces = 1 + random.nextInt(3);
        List<SegmentRange> ranges = new ArrayList<>();
        for (int i = 0; i < pieces; i++) {
            double start = low + (high - low) * i / pieces;
            double end = i == pieces - 1 ? high : low + (high - low) * (i + 1) / pieces;
            ranges.add(new SegmentRange(-1, start, end));
        }
        graph.add(Transition.of(graph.last(), sealed, ranges)
                .apply(graph.last(), graph.last().createdMillis()));
    }

    /** Simulates a rolling commit of a transaction from an older epoch. */
    private void roll() {
        Epoch active = graph.last();
        Epoch old = graph.epoch(random.nextInt(graph.size()));
        int next = active.number() + 1;
        graph.add(new Epoch(next, old.reference(), active.createdMillis() + 1, old.renumbered(next)));
        graph.add(new Epoch(next + 1, active.reference(), active.createdMillis() + 2, active.renumbered(next + 1)));
    }

    /**
     * Returns a reader group's position after the given number of steps. Each step reads an event or finishes a
     * segment.
     */
    public StreamCut readUpTo(int steps) {
        List<StreamCut> walk = walk(steps + 1);
        return walk.get(steps);
    }

    /** Returns the first {@code count} positions of a simulated reader group. */
    public List<StreamCut> walk(int count) {
        List<StreamCut> walk = new ArrayList<>();
        TreeMap<Long, Long> reading = new TreeMap<>();
        Set<Long> done = new HashSet<>();
        graph.epoch(0).segments().forEach(s -> reading.put(s.id(), 0L));
        Set<Long> future = new HashSet<>();
        while (walk.size() < count) {
            TreeMap<Long, Long> all = new TreeMap<>(reading);
            future.forEach(id -> all.put(id, -1L));
            walk.add(new StreamCut(all));
            List<Long> ids = new ArrayList<>(reading.keySet());
            long id = ids.get(random.nextInt(ids.size()));
            List<SegmentRange> successors = graph.successors(id);
            if (successors.isEmpty() || random.nextInt(3) > 0) {
                reading.merge(id, 1L + random.nextInt(9), Long::sum);
                continue;
            }
            reading.remove(id);
            done.add(id);
            for (SegmentRange successor : successors) {
                boolean open = graph.predecessors(successor).stream().allMatch(p -> done.contains(p.id()));
                if (open) {
                    future.remove(successor.id());
                    reading.put(successor.id(), 0L);
                } else {
                    future.add(successor.id());
                }
            }
        }
        return walk;
    }

    /** Returns a random writer position, which covers a subset of one epoch's segments. */
    public StreamCut writerPosition() {
        Map<Long, Long> offsets = new TreeMap<>();
        for (SegmentRange segment : graph.epoch(random.nextInt(graph.size())).segments()) {
            if (random.nextInt(4) > 0) {
                offsets.put(segment.id(), (long) random.nextInt(100) - 1);
            }
        }
        return StreamCut.of(offsets);
    }

    /** Returns lengths for all segments outside the last epoch. The lengths exceed any generated offset. */
    public SortedMap<Long, Long> sealedSizes() {
        SortedMap<Long, Long> sizes = new TreeMap<>();
        for (SegmentRange segment : graph.segmentsOf(0, graph.size() - 1)) {
            if (!graph.last().contains(segment.id())) {
                sizes.put(segment.id(), 1_000L);
            }
        }
        return sizes;
    }

    /** Returns the distinct lower bounds of all segments in the history, in ascending order. */
    public List<Double> points() {
        Set<Double> bounds = new TreeSet<>();
        for (SegmentRange segment : graph.segmentsOf(0, graph.size() - 1)) {
            bounds.add(segment.low());
        }
        return List.copyOf(bounds);
    }

    /**
     * Returns the cut's entry for a key: the segment being read or, failing that, the unreached segment with the lowest
     * ID.
     */
    public Map.@Nullable Entry<Long, Long> entryAt(StreamCut cut, double point) {
        Map.Entry<Long, Long> future = null;
        for (Map.Entry<Long, Long> entry : cut.offsets().entrySet()) {
            SegmentRange segment = graph.segment(entry.getKey());
            if (segment.low() <= point && point < segment.high()) {
                if (entry.getValue() >= 0) {
                    return entry;
                }
                future = future == null ? entry : future;
            }
        }
        return future;
    }
}
