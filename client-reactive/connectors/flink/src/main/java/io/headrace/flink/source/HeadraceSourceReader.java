/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.client.Event;
import io.headrace.connector.SharedClient;
import io.headrace.flink.EventDeserializer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.flink.api.common.eventtime.Watermark;
import org.apache.flink.api.connector.source.ReaderOutput;
import org.apache.flink.api.connector.source.SourceEvent;
import org.apache.flink.api.connector.source.SourceReaderContext;
import org.apache.flink.connector.base.source.reader.SingleThreadMultiplexSourceReaderBase;
import org.apache.flink.connector.base.source.reader.splitreader.SplitReader;
import org.apache.flink.core.io.InputStatus;
import org.apache.flink.metrics.Counter;
import org.apache.flink.metrics.groups.SourceReaderMetricGroup;
import org.jspecify.annotations.Nullable;

/** The source reader of one subtask. Confined to the task thread. */
public final class HeadraceSourceReader<T>
        extends SingleThreadMultiplexSourceReaderBase<Event<byte[]>, T, SegmentSplit, SegmentState> {
    private static final String PLACEHOLDER_PREFIX = "after ";

    /** The number of polls between writer watermark checks while events are available. */
    private static final int POLLS_PER_WATERMARK_CHECK = 1000;

    private final SharedClient client;

    private final @Nullable WriterWatermarkTracker watermarks;

    /** The positions of the segments being read. */
    private final Map<String, SegmentState> open = new HashMap<>();

    /** Finished segments that the enumerator has not yet acknowledged. */
    private final Map<String, SegmentSplit> finished = new HashMap<>();

    /**
     * Finished segments with unassigned successors. They hold back the watermark so that the successors' events are not
     * late.
     */
    private final Map<String, SegmentSplit> watermarkHolds = new HashMap<>();

    /**
     * False until the initial assignment arrives. Flink treats an idle subtask as idle until its next watermark, so
     * other subtasks would advance event time and make its events late.
     */
    private boolean mayBeIdle;

    private @Nullable ReaderOutput<T> output;
    private long watermarkMillis = WriterWatermarkTracker.UNKNOWN;
    private int polls;

    private HeadraceSourceReader(
            SharedClient client, SourceSettings settings, EventEmitter<T> emitter, SourceReaderContext context) {
        super(
                splitReaderSupplier(client, settings, context.metricGroup()),
                emitter,
                context.getConfiguration(),
                context);
        this.client = client;
        this.watermarks = settings.watermarksFromWriters()
                ? new WriterWatermarkTracker(client.client(), splitFetcherManager.getQueue()::notifyAvailable)
                : null;
    }

    private static Supplier<SplitReader<Event<byte[]>, SegmentSplit>> splitReaderSupplier(
            SharedClient client, SourceSettings settings, SourceReaderMetricGroup metrics) {
        Counter truncatedBytes = metrics.counter("truncatedBytes");
        Counter truncatedSegments = metrics.counter("truncatedSegments");
        SourceBacklogTracker backlog = new SourceBacklogTracker(client.client().administration());
        metrics.setPendingBytesGauge(backlog::bytes);
        Counter bytes = metrics.getIOMetricGroup().getNumBytesInCounter();
        Counter records = metrics.getIOMetricGroup().getNumRecordsInCounter();
        metrics.setPendingRecordsGauge(() ->
                (long) (backlog.bytes() / Math.max(1.0, (double) bytes.getCount() / Math.max(1, records.getCount()))));
        return () -> new SegmentSplitReader(
                client.client(), settings.failOnDataLoss(), truncatedBytes, truncatedSegments, backlog);
    }

    /**
     * Creates a reader for a subtask.
     *
     * @param deserializer an already opened deserializer
     */
    public static <T> HeadraceSourceReader<T> start(
            SourceSettings settings, EventDeserializer<T> deserializer, SourceReaderContext context) {
        return new HeadraceSourceReader<>(
                SharedClient.of(settings.connection()),
                settings,
                new EventEmitter<>(deserializer, context.metricGroup()),
                context);
    }

    @Override
    public InputStatus pollNext(ReaderOutput<T> currentOutput) throws Exception {
        output = currentOutput;
        InputStatus status = super.pollNext(currentOutput);
        if (mayBeIdle && status == InputStatus.NOTHING_AVAILABLE && open.isEmpty() && watermarkHolds.isEmpty()) {
            currentOutput.markIdle(); // otherwise this subtask would hold back the watermark
        } else if (watermarks != null
                && (status != InputStatus.MORE_AVAILABLE || ++polls % POLLS_PER_WATERMARK_CHECK == 0)) {
            emitWatermark(watermarks, currentOutput);
        }
        return status;
    }

    private void emitWatermark(WriterWatermarkTracker tracker, ReaderOutput<T> currentOutput) throws IOException {
        List<SegmentSplit> positions = new ArrayList<>(watermarkHolds.values());
        open.values().forEach(state -> positions.add(state.toSplit()));
        long millis = tracker.watermarkAt(positions);
        if (millis > watermarkMillis) {
            watermarkMillis = millis;
            currentOutput.emitWatermark(new Watermark(millis - 1));
        }
    }

    @Override
    protected SegmentState initializedState(SegmentSplit split) {
        SegmentState state = new SegmentState(split);
        open.put(split.splitId(), state);
        return state;
    }

    @Override
    protected SegmentSplit toSplitType(String splitId, SegmentState state) {
        return state.toSplit();
    }

    @Override
    protected void onSplitFinished(Map<String, SegmentState> states) {
        Map<String, Long> lengths = new HashMap<>();
        states.forEach((segment, state) -> {
            SegmentSplit end = state.toSplit().finishedAt(state.offset());
            open.remove(segment);
            finished.put(segment, end);
            holdWatermark(end);
            lengths.put(segment, state.offset());
        });
        context.sendSourceEventToCoordinator(new SegmentsFinished(lengths));
    }

    /** Holds back the watermark with a placeholder output, because Flink has just released the segment's own output. */
    private void holdWatermark(SegmentSplit end) {
        watermarkHolds.put(end.splitId(), end);
        if (output != null) {
            output.createOutputForSplit(PLACEHOLDER_PREFIX + end.splitId());
        }
    }

    private void releaseWatermark(String segment) {
        if (watermarkHolds.remove(segment) != null && output != null) {
            output.releaseOutputForSplit(PLACEHOLDER_PREFIX + segment);
        }
    }

    @Override
    public void handleSourceEvents(SourceEvent event) {
        if (event instanceof SegmentsAcknowledged acknowledged) {
            finished.keySet().removeAll(acknowledged.segments());
        } else if (event instanceof SuccessorsAssigned assigned) {
            assigned.segments().forEach(this::releaseWatermark);
            if (watermarks != null) {
                watermarks.retain(Stream.concat(open.keySet().stream(), watermarkHolds.keySet().stream())
                        .toList());
            }
            splitFetcherManager.getQueue().notifyAvailable(); // the subtask may now be idle
        } else if (event instanceof InitialAssignmentComplete) {
            mayBeIdle = true;
            splitFetcherManager.getQueue().notifyAvailable();
        }
    }

    @Override
    public List<SegmentSplit> snapshotState(long checkpoint) {
        List<SegmentSplit> unfinished = super.snapshotState(checkpoint);
        context.sendSourceEventToCoordinator(
                new CheckpointPositionsEvent(checkpoint, positions(unfinished), positions(finished.values())));
        List<SegmentSplit> all = new ArrayList<>(unfinished);
        all.addAll(finished.values());
        return all;
    }

    private static Map<String, Long> positions(Iterable<SegmentSplit> splits) {
        Map<String, Long> positions = new HashMap<>();
        splits.forEach(split -> positions.put(split.splitId(), split.offset()));
        return positions;
    }

    @Override
    public void close() throws IOException {
        try {
            context.sendSourceEventToCoordinator(new SubtaskClosing());
            super.close();
        } catch (Exception e) {
            throw new IOException("failed to close the source reader", e);
        } finally {
            if (watermarks != null) {
                watermarks.close();
            }
            client.close();
        }
    }
}
