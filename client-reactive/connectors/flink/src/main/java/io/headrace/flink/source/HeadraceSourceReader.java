/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.client.Event;
import io.headrace.client.StreamName;
import io.headrace.connector.SharedClient;
import io.headrace.flink.EventDeserializer;
import io.reactivex.rxjava3.core.Single;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.flink.api.connector.source.ReaderOutput;
import org.apache.flink.api.connector.source.SourceEvent;
import org.apache.flink.api.connector.source.SourceReaderContext;
import org.apache.flink.connector.base.source.reader.SingleThreadMultiplexSourceReaderBase;
import org.apache.flink.connector.base.source.reader.splitreader.SplitReader;
import org.apache.flink.core.io.InputStatus;
import org.apache.flink.metrics.Counter;
import org.apache.flink.metrics.groups.SourceReaderMetricGroup;
import org.apache.flink.util.ExceptionUtils;
import org.jspecify.annotations.Nullable;

/** The source reader of one subtask. Confined to the task thread. */
public final class HeadraceSourceReader<T>
        extends SingleThreadMultiplexSourceReaderBase<Event<byte[]>, T, SegmentSplit, SegmentState> {

    /** The number of polls between writer watermark checks while events are available. */
    private static final int POLLS_PER_WATERMARK_CHECK = 1000;

    /** Limits how long one {@link WatermarkRequest} can delay a checkpoint. */
    private static final int MAX_POLLS_DESPITE_ALIGNMENT = 10_000;

    private final SharedClient client;

    private final @Nullable WriterWatermarkTracker watermarks;

    /** The positions of the segments being read. */
    private final Map<String, SegmentState> open;

    /** Finished segments that the enumerator has not yet acknowledged. */
    private final Map<String, SegmentSplit> finished = new HashMap<>();

    private final WatermarkHolds holds;

    /** The watermarks of the segments that Flink is about to report as finished. */
    private final Map<String, SegmentWatermark> finalWatermarks = new HashMap<>();

    /** Null until the first poll. */
    private @Nullable SplitOutputs<T> outputs;

    private long watermarkMillis = WriterWatermarkTracker.UNKNOWN;
    private int polls;

    private HeadraceSourceReader(
            SharedClient client,
            SourceSettings settings,
            EventEmitter<T> emitter,
            SourceReaderContext context,
            Map<String, SegmentState> open) {
        super(
                new SegmentFetcherManager(
                        splitReaderSupplier(client, settings, context.metricGroup(), open), context.getConfiguration()),
                emitter,
                context.getConfiguration(),
                context);
        this.client = client;
        this.open = open;
        this.holds = new WatermarkHolds(
                unreadBytes(client),
                ((SegmentFetcherManager) splitFetcherManager)::connectionAge,
                System::nanoTime,
                emitter::recordCount,
                () -> context.sendSourceEventToCoordinator(new FlushRequest()),
                splitFetcherManager.getQueue()::notifyAvailable);
        this.watermarks = settings.watermarksFromWriters()
                ? new WriterWatermarkTracker(client.client(), splitFetcherManager.getQueue()::notifyAvailable)
                : null;
    }

    /** Returns a function that asks the server for the number of bytes after a position. */
    private static Function<SegmentSplit, Single<Long>> unreadBytes(SharedClient client) {
        return split -> client.client()
                .administration()
                .segmentLength(StreamName.of(SegmentNames.stream(split.splitId())), SegmentNames.id(split.splitId()))
                .map(length -> Math.max(0, Math.min(length, split.end()) - split.offset()));
    }

    private static Supplier<SplitReader<Event<byte[]>, SegmentSplit>> splitReaderSupplier(
            SharedClient client,
            SourceSettings settings,
            SourceReaderMetricGroup metrics,
            Map<String, SegmentState> open) {
        Counter truncatedBytes = metrics.counter("truncatedBytes");
        Counter truncatedSegments = metrics.counter("truncatedSegments");
        SourceBacklogTracker backlog = new SourceBacklogTracker(unreadBytes(client));
        metrics.setPendingBytesGauge(backlog::bytes);
        Counter bytes = metrics.getIOMetricGroup().getNumBytesInCounter();
        Counter records = metrics.getIOMetricGroup().getNumRecordsInCounter();
        metrics.setPendingRecordsGauge(() ->
                (long) (backlog.bytes() / Math.max(1.0, (double) bytes.getCount() / Math.max(1, records.getCount()))));
        return () -> new SegmentSplitReader(
                client.client(),
                settings.failOnDataLoss(),
                truncatedBytes,
                truncatedSegments,
                backlog,
                (segment, offset) -> Objects.requireNonNull(open.get(segment)).skipTo(offset));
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
                context,
                new HashMap<>());
    }

    @Override
    public InputStatus pollNext(ReaderOutput<T> currentOutput) throws Exception {
        if (outputs == null) {
            outputs = new SplitOutputs<>(currentOutput, this::saveFinalWatermark);
            outputs.onStop(this::onStop);
            if (outputs.idleTimeoutNanos() > 0) {
                context.sendSourceEventToCoordinator(new IdleTimeoutConfigured());
            }
        }
        holds.check(open.values(), outputs);
        InputStatus status = super.pollNext(outputs);
        if (watermarks != null
                && !holds.isStarting()
                && !open.isEmpty()
                && (status != InputStatus.MORE_AVAILABLE || ++polls % POLLS_PER_WATERMARK_CHECK == 0)) {
            emitWatermark(watermarks, outputs);
        }
        return status;
    }

    private void emitWatermark(WriterWatermarkTracker tracker, SplitOutputs<T> splits) throws IOException {
        long millis = tracker.watermarkAt(positions());
        if (millis > watermarkMillis) {
            watermarkMillis = millis;
            open.keySet().forEach(segment -> splits.advance(segment, millis - 1));
            applyHolds();
        }
    }

    private List<SegmentSplit> positions() {
        List<SegmentSplit> positions = holds.positions();
        open.values().forEach(state -> positions.add(state.unread()));
        return positions;
    }

    @Override
    protected SegmentState initializedState(SegmentSplit split) {
        SegmentState state = new SegmentState(split);
        open.put(split.splitId(), state);
        holds.onOpened(split.splitId());
        watermarkMillis = WriterWatermarkTracker.UNKNOWN; // the new split lacks it
        return state;
    }

    @Override
    protected SegmentSplit toSplitType(String splitId, SegmentState state) {
        return state.toSplit();
    }

    private void saveFinalWatermark(String segment) {
        finalWatermarks.put(segment, watermarkOf(Objects.requireNonNull(open.get(segment))));
    }

    private SegmentWatermark watermarkOf(SegmentState segment) {
        return outputs == null ? SegmentWatermark.UNKNOWN : holds.watermarkOf(segment, outputs);
    }

    @Override
    protected void onSplitFinished(Map<String, SegmentState> states) {
        Map<String, Long> lengths = new HashMap<>();
        states.forEach((segment, state) -> {
            SegmentSplit end = state.toSplit().finishedAt(state.offset());
            open.remove(segment);
            finished.put(segment, end);
            holds.onFinished(
                    end, Objects.requireNonNull(finalWatermarks.get(segment)).millis());
            lengths.put(segment, state.offset());
        });
        applyHolds(); // Flink has just released the segments' own outputs
        context.sendSourceEventToCoordinator(new SegmentsFinished(lengths, finalWatermarks));
        finalWatermarks.clear();
    }

    private void applyHolds() {
        if (outputs != null) {
            holds.applyTo(outputs);
        }
    }

    private void onStop(boolean isDrained) {
        // If this waited for close(), a request that is already in flight could find the task finished.
        context.sendSourceEventToCoordinator(new SubtaskClosing());
        if (isDrained) {
            stayActiveUntilEnd();
        }
    }

    private void stayActiveUntilEnd() {
        holds.end();
        applyHolds();
    }

    @Override
    public void notifyNoMoreSplits() {
        stayActiveUntilEnd();
        ((SegmentFetcherManager) splitFetcherManager).notifyNoMoreSplits();
        super.notifyNoMoreSplits();
    }

    @Override
    public void handleSourceEvents(SourceEvent event) {
        if (event instanceof SegmentsAcknowledged acknowledged) {
            finished.keySet().removeAll(acknowledged.segments());
        } else if (event instanceof WatermarkHold hold) {
            holds.set(hold);
            if (watermarks != null) {
                watermarks.retain(
                        positions().stream().map(SegmentSplit::splitId).toList());
            }
            applyHolds();
        } else if (event instanceof WatermarkRequest request) {
            pollDespiteAlignment();
            context.sendSourceEventToCoordinator(report(request));
        } else if (event instanceof InitialAssignmentComplete start) {
            holds.completeStart(start.buffersEvents());
            applyHolds();
        }
    }

    /**
     * Lets a paused subtask see the end of an idle predecessor, without which the successor's hold would keep it paused forever.
     * Flink has also paused the segments that are ahead, so this emits only events that were already fetched from them.
     */
    private void pollDespiteAlignment() {
        SplitOutputs<T> splits = outputs;
        if (splits == null || !holds.isHoldingForSuccessor() || !splits.isWaitingForAlignment()) {
            return;
        }
        try {
            int polled = 0;
            while (polled < MAX_POLLS_DESPITE_ALIGNMENT && pollNext(splits) == InputStatus.MORE_AVAILABLE) {
                polled++;
            }
        } catch (Exception e) {
            ExceptionUtils.rethrow(e);
        }
    }

    private WatermarkReport report(WatermarkRequest request) {
        return new WatermarkReport(
                open.values().stream()
                        .filter(segment -> request.streams().contains(segment.stream()))
                        .collect(Collectors.toMap(SegmentState::name, this::watermarkOf)),
                open.values().stream()
                        .filter(segment -> request.backlogs().contains(segment.name()) && holds.hasReadBacklog(segment))
                        .collect(Collectors.toMap(SegmentState::name, SegmentState::offset)));
    }

    @Override
    public List<SegmentSplit> snapshotState(long checkpoint) {
        holds.onBarrier();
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
