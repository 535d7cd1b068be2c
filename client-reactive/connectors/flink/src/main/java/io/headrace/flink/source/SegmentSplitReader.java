/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderOptions;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.spi.ReadFrontier;
import io.headrace.client.spi.SegmentEvent;
import io.headrace.client.spi.SegmentReader;
import io.headrace.client.spi.SegmentStatus;
import io.reactivex.rxjava3.core.Single;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.ObjLongConsumer;
import org.apache.flink.connector.base.source.reader.RecordsWithSplitIds;
import org.apache.flink.connector.base.source.reader.splitreader.SplitReader;
import org.apache.flink.connector.base.source.reader.splitreader.SplitsAddition;
import org.apache.flink.connector.base.source.reader.splitreader.SplitsChange;
import org.apache.flink.metrics.Counter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fetches events from all of a subtask's segments. Runs on Flink's fetcher thread. */
final class SegmentSplitReader implements SplitReader<Event<byte[]>, SegmentSplit> {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentSplitReader.class);

    private final HeadraceClient client;
    private final boolean failOnDataLoss;
    private final Counter truncatedBytes;
    private final Counter truncatedSegments;
    private final SourceBacklogTracker backlog;
    private final ObjLongConsumer<String> onSkipped;
    private final SegmentReader<byte[]> reader;
    private final FetchHandoffQueue<SegmentEvent<byte[]>> incoming = new FetchHandoffQueue<>();

    /** The expected offset of the next event in each segment, barring truncation. */
    private final Map<String, SegmentSplit> splits = new HashMap<>();

    /**
     * Creates a reader without segments.
     *
     * @param onSkipped called on the task thread with a segment and the offset up to which deleted data was skipped
     */
    SegmentSplitReader(
            HeadraceClient client,
            boolean failOnDataLoss,
            Counter truncatedBytes,
            Counter truncatedSegments,
            SourceBacklogTracker backlog,
            ObjLongConsumer<String> onSkipped) {
        this.client = client;
        this.failOnDataLoss = failOnDataLoss;
        this.truncatedBytes = truncatedBytes;
        this.truncatedSegments = truncatedSegments;
        this.backlog = backlog;
        this.onSkipped = onSkipped;
        this.reader = client.segmentReader(Serializers.bytes(), ReaderOptions.defaults());
        reader.events().subscribe(incoming);
    }

    @Override
    public void handleSplitsChanges(SplitsChange<SegmentSplit> change) {
        for (SegmentSplit split : change.splits()) {
            if (change instanceof SplitsAddition) {
                splits.put(split.splitId(), split);
                read(split);
            } else {
                splits.remove(split.splitId());
                reader.remove(split.splitId());
            }
        }
    }

    private void read(SegmentSplit split) {
        reader.add(
                new SegmentRange(
                        streamOf(split),
                        SegmentNames.id(split.splitId()),
                        split.offset(),
                        Math.max(split.offset(), split.end())),
                split.history());
    }

    private static StreamName streamOf(SegmentSplit split) {
        return StreamName.of(SegmentNames.stream(split.splitId()));
    }

    @Override
    public RecordsWithSplitIds<Event<byte[]>> fetch() throws IOException {
        backlog.update(splits.values(), System.nanoTime());
        SegmentEvent<byte[]> next = incoming.take(SourceBacklogTracker.INTERVAL_SECONDS);
        SegmentSplit split = next == null ? null : splits.get(next.segment());
        if (next == null || split == null) {
            return SegmentRecords.none();
        }
        if (next instanceof SegmentEvent.Read<byte[]> read) {
            Event<byte[]> last = read.events().get(read.events().size() - 1);
            splits.put(
                    split.splitId(),
                    split.withOffset(last.pointer().offset() + last.pointer().length())
                            .withHistory(last.history()));
            return SegmentRecords.of(split.splitId(), read.events());
        }
        if (next instanceof SegmentEvent.Truncated<byte[]> truncated) {
            return handleTruncation(split, truncated.startOffset());
        }
        return finishSplit(split);
    }

    private SegmentRecords finishSplit(SegmentSplit split) {
        splits.remove(split.splitId());
        return SegmentRecords.endOf(split.splitId());
    }

    /** Handles data that retention deleted before it was read. */
    private SegmentRecords handleTruncation(SegmentSplit split, long startOffset) throws IOException {
        boolean isDeleted = startOffset < 0;
        if (isDeleted) {
            checkStream(split);
        }
        // An expired segment has no length, so the loss is known only if the split has an end offset.
        long end = isDeleted ? split.end() : Math.min(startOffset, split.end());
        boolean isKnown = end != Long.MAX_VALUE;
        long bytes = isKnown ? Math.max(0, end - split.offset()) : 0;
        String loss = "data in stream " + streamOf(split) + " was deleted before the job read it: "
                + (isKnown ? bytes + " bytes of segment " : "all of segment ") + split.splitId() + " from offset "
                + split.offset();
        if (failOnDataLoss) {
            throw new IOException(loss + DATA_LOSS_HINT);
        }
        LOG.warn("Skipping missing data because failOnDataLoss is false; {}", loss);
        truncatedBytes.inc(bytes);
        if (isDeleted) {
            truncatedSegments.inc();
            return finishSplit(split);
        }
        // The reader has checked the split, but has not reported the history of the new offset.
        SegmentSplit remaining = split.withOffset(startOffset).withHistory(OptionalLong.empty());
        splits.put(remaining.splitId(), remaining);
        read(remaining);
        return SegmentRecords.running(() -> onSkipped.accept(remaining.splitId(), startOffset));
    }

    /** Fails if the stream of a deleted segment is gone too, since there is then no later data to skip to. */
    private void checkStream(SegmentSplit split) throws IOException {
        StreamName stream = streamOf(split);
        StreamIdentity identity = SplitDiscoverer.identity(client.administration(), stream)
                .orElseThrow(
                        () -> new IOException(
                                "stream " + stream + " was deleted before the job finished reading it."
                                        + " To continue, discard this source's state by assigning a new uid and allowing non-restored state"));
        if (ReadFrontier.inspect(identity, SegmentNames.id(split.splitId()), split.offset(), Optional.empty())
                instanceof SegmentStatus.Recreated) {
            throw new IOException(SplitDiscoverer.streamRecreatedMessage(stream.toString()));
        }
    }

    static final String DATA_LOSS_HINT =
            ". Increase retention, or skip missing data with failOnDataLoss(false) or, in SQL,"
                    + " 'scan.truncated' = 'skip'";

    /** See {@link SegmentReader#connectionAge}. Thread-safe. */
    Single<Duration> connectionAge(String segment) {
        return reader.connectionAge(segment);
    }

    @Override
    public void wakeUp() {
        incoming.wakeUp();
    }

    @Override
    public void pauseOrResumeSplits(Collection<SegmentSplit> toPause, Collection<SegmentSplit> toResume) {
        toPause.forEach(split -> reader.pause(split.splitId()));
        toResume.forEach(split -> reader.resume(split.splitId()));
    }

    @Override
    public void close() {
        incoming.cancel();
    }
}
