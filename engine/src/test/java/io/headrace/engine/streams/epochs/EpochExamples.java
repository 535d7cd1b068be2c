/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.epochs;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCut;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Test factories for segments, stream cuts and a sample history. */
public final class EpochExamples {
    private EpochExamples() {}

    /** Returns a history that starts with two segments, splits the first, then replaces all three with two. */
    public static EpochGraph example() {
        EpochGraph graph = new EpochGraph();
        graph.add(new Epoch(0, 0, 1, List.of(new SegmentRange(id(0, 0), 0, 0.5), new SegmentRange(id(1, 0), 0.5, 1))));
        graph.add(Transition.of(graph.last(), Set.of(id(0, 0)), ranges(0, 0.25, 0.25, 0.5))
                .apply(graph.last(), 1));
        graph.add(Transition.of(graph.last(), Set.of(id(2, 1), id(3, 1), id(1, 0)), ranges(0, 0.6, 0.6, 1))
                .apply(graph.last(), 1));
        return graph;
    }

    public static long id(int number, int epoch) {
        return SegmentName.id(epoch, number);
    }

    /** Formats each segment as {@code number@epoch}. */
    public static List<String> names(List<SegmentRange> segments) {
        List<String> names = new ArrayList<>();
        segments.forEach(s -> names.add(SegmentName.numberOf(s.id()) + "@" + SegmentName.epochOf(s.id())));
        return names;
    }

    public static List<SegmentRange> ranges(double... bounds) {
        List<SegmentRange> ranges = new ArrayList<>();
        for (int i = 0; i < bounds.length; i += 2) {
            ranges.add(new SegmentRange(-1, bounds[i], bounds[i + 1]));
        }
        return ranges;
    }

    /** Creates a cut from alternating segment IDs and offsets. */
    public static StreamCut cut(long... pairs) {
        Map<Long, Long> offsets = new TreeMap<>();
        for (int i = 0; i < pairs.length; i += 2) {
            offsets.put(pairs[i], pairs[i + 1]);
        }
        return StreamCut.of(offsets);
    }
}
