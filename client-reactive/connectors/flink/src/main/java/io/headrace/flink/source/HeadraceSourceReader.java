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

    /** The number of polls between writer watermark checks while events are available. */
    private static final int POLLS_PER_WATERMARK_CHECK = 1000;

    private final SharedClient client;

    private final @Nullable WriterWatermarkTracker watermarks;

    /** The positions of the segments being read. */
    private final Map<String, SegmentState> open = new HashMap<>();

    /** Finished segments that the enumerator has not yet acknowledged. */
    private final Map<String, SegmentSplit> finished = new HashMap<>();

    private final WatermarkHolds holds;

    /**
     * Subtasks of a bounded source never become idle. The final watermark of a subtask that finishes would make all
     * events of idle subtasks late, and that of an idle subtask would be ignored.
     */
    private final boolean isBounded;

    private @Nullable ReaderOutput<T> output;
    private long watermarkMillis = WriterWatermarkTracker.UNKNOWN;
    private int polls;

    private HeadraceSourceReader(
            SharedClient client, SourceSettings settings, EventEmitter<T> emitter, SourceReaderContext context) {
        super(
                new SegmentFetcherManager(
                        splitReaderSupplier(client, settings, context.metricGroup()), context.getConfiguration()),
                emitter,
                context.getConfiguration(),
                context);
        this.client = client;
        this.isBounded = settings.end() != null;
        this.holds = new WatermarkHolds(splitFetcherManager.getQueue()::notifyAvailable);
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
        applyHolds();
        InputStatus status = super.pollNext(currentOutput);
        if (watermarks != null
                && !holds.isStarting()
                && (status != InputStatus.MORE_AVAILABLE || ++polls % POLLS_PER_WATERMARK_CHECK == 0)) {
            emitWatermark(watermarks, currentOutput);
        }
        return status;
    }

    private void emitWatermark(WriterWatermarkTracker tracker, ReaderOutput<T> currentOutput) throws IOException {
        List<SegmentSplit> positions = new ArrayList<>(holds.segments());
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
            holds.add(end);
            lengths.put(segment, state.offset());
        });
        applyHolds(); // Flink has just released the segments' own outputs
        context.sendSourceEventToCoordinator(new SegmentsFinished(lengths));
    }

    private void applyHolds() {
        if (output != null) {
            holds.applyTo(output, !isBounded && open.isEmpty());
        }
    }

    @Override
    public void notifyNoMoreSplits() {
        ((SegmentFetcherManager) splitFetcherManager).notifyNoMoreSplits();
        super.notifyNoMoreSplits();
    }

    @Override
    public void handleSourceEvents(SourceEvent event) {
        if (event instanceof SegmentsAcknowledged acknowledged) {
            finished.keySet().removeAll(acknowledged.segments());
        } else if (event instanceof SuccessorsAssigned assigned) {
            holds.release(assigned.segments());
            if (watermarks != null) {
                watermarks.retain(Stream.concat(
                                open.keySet().stream(),
                                holds.segments().stream().map(SegmentSplit::splitId))
                        .toList());
            }
            applyHolds();
            splitFetcherManager.getQueue().notifyAvailable(); // the writer watermark may now advance
        } else if (event instanceof InitialAssignmentComplete) {
            holds.completeStart();
            applyHolds();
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
