/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.Row.HistoryStartRow;
import io.headrace.engine.streams.Row.TransactionRow;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.epochs.EpochGraph;
import io.headrace.engine.streams.epochs.StreamCuts;
import io.headrace.engine.streams.epochs.Watermark;
import java.util.ArrayList;
import java.util.List;

/**
 * Removes old epochs and their empty segments after a truncation. An epoch's age is measured from the start of the oldest
 * epoch that has data, not from the present. A stream that is idle or no longer scales thus keeps its history, and its
 * clients can resume at any time.
 */
final class HistoryExpiry implements Workflow {
    /** How far the history reaches back before the oldest epoch with data. */
    static final long RETENTION_MILLIS = 14 * 86_400_000L;

    /** The number of truncated epochs that are kept regardless of their age and of the heap quota. */
    static final int MIN_EPOCHS = 16;

    /** One step expires no further epoch after this many segments, which limits the size of its row. */
    private static final int SEGMENTS_PER_STEP = 10_000;

    private final WatermarkEmission emission;

    HistoryExpiry(WatermarkEmission emission) {
        this.emission = emission;
    }

    /** Expires the epochs that are due, if any. The stream must have no work in progress. */
    void begin(StreamData stream, StreamsContext c) {
        EpochGraph graph = stream.graph;
        int end = Math.min(oldestToRetain(stream, c.quota()), oldestInUse(stream));
        if (end <= graph.first()) {
            return;
        }
        List<Long> segments = new ArrayList<>();
        int epoch = graph.first();
        for (; epoch < end && segments.size() < SEGMENTS_PER_STEP; epoch++) {
            for (SegmentRange segment : graph.epoch(epoch).segments()) {
                if (graph.sealedIn(segment.id()) == epoch + 1) {
                    segments.add(segment.id());
                }
            }
        }
        c.put(new HistoryStartRow(stream.name(), epoch));
        stream.samples.rows().stream()
                .filter(sample -> !StreamCuts.isKnown(graph, sample.cut()))
                .forEach(sample -> RetentionManager.prune(sample, c));
        c.begin(new Subject.OfStream(stream.name()), new Work.DeleteExpired(segments));
    }

    private static int oldestToRetain(StreamData stream, HeapQuota quota) {
        EpochGraph graph = stream.graph;
        int head = StreamCuts.span(graph, stream.head()).low();
        int byAge = quota.allowsHistory() ? graph.epochAt(graph.epoch(head).createdMillis() - RETENTION_MILLIS) : head;
        return Math.min(byAge, head - MIN_EPOCHS);
    }

    /** A transaction needs the epoch that it refers to, and a watermark needs the key ranges of its segments. */
    private int oldestInUse(StreamData stream) {
        int oldest = stream.current().reference();
        for (TransactionRow transaction : stream.transactions.values()) {
            oldest = Math.min(oldest, transaction.epoch());
        }
        Watermark watermark = emission.pending(stream);
        return watermark == null
                ? oldest
                : Math.min(
                        oldest,
                        StreamCuts.span(stream.graph, watermark.position()).low());
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        StreamName name = ((Subject.OfStream) subject).stream();
        return c.state().work(subject) instanceof Work.DeleteExpired expired
                ? expired.segmentIds().stream()
                        .map(id -> WorkflowCalls.delete(SegmentNames.segment(name, id)))
                        .toList()
                : List.of();
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        StreamData stream = c.state().stream(((Subject.OfStream) subject).stream());
        if (stream != null) {
            c.end(subject);
            begin(stream, c);
        }
    }
}
