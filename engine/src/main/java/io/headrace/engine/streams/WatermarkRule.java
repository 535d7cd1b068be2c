/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.Row.WriterRow;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.epochs.EpochGraph;
import io.headrace.engine.streams.epochs.UpperBound;
import io.headrace.engine.streams.epochs.Watermark;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Computes the next watermark, if any, from the timestamps reported by a stream's writers. A pure function. */
final class WatermarkRule {

    /**
     * The result of one evaluation.
     *
     * @param next the watermark to emit, or null if none is ready
     * @param inactive the writers that no longer hold back watermarks
     * @param waiting the lagging writers, each with the time at which the wait started
     */
    record Outcome(@Nullable Watermark next, List<WriterRow> inactive, SortedMap<String, Long> waiting) {}

    private WatermarkRule() {}

    /**
     * @param last the latest watermark, or null if none
     * @param waiting the lagging writers from the previous evaluation
     * @param timeoutMillis how long to wait for a writer that has not advanced past the latest watermark
     */
    static Outcome decide(
            EpochGraph graph,
            @Nullable Watermark last,
            Collection<WriterRow> writers,
            Map<String, Long> waiting,
            long timeoutMillis,
            long nowMillis) {
        List<WriterRow> participating = new ArrayList<>();
        List<WriterRow> inactive = new ArrayList<>();
        SortedMap<String, Long> stillWaiting = new TreeMap<>();
        for (WriterRow writer : writers) {
            long since = waiting.getOrDefault(writer.writer(), nowMillis);
            if (last == null || writer.timestamp() > last.lower()) {
                participating.add(writer);
            } else if (writer.alive() && nowMillis - since < timeoutMillis) {
                stillWaiting.put(writer.writer(), since);
            } else {
                inactive.add(writer);
            }
        }
        boolean ready = !participating.isEmpty() && stillWaiting.isEmpty();
        return new Outcome(ready ? watermark(graph, last, participating) : null, inactive, stillWaiting);
    }

    private static Watermark watermark(EpochGraph graph, @Nullable Watermark last, List<WriterRow> writers) {
        long lower = Long.MAX_VALUE;
        long upper = Long.MIN_VALUE;
        List<StreamCut> positions = new ArrayList<>();
        for (WriterRow writer : writers) {
            lower = Math.min(lower, writer.timestamp());
            upper = Math.max(upper, writer.timestamp());
            positions.add(writer.position());
        }
        if (last != null) {
            positions.add(last.position());
        }
        return new Watermark(lower, upper, UpperBound.of(graph, positions));
    }
}
