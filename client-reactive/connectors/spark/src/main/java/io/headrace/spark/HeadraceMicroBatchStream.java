/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.connector.SharedClient;
import io.reactivex.rxjava3.core.Flowable;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.connector.read.streaming.CompositeReadLimit;
import org.apache.spark.sql.connector.read.streaming.MicroBatchStream;
import org.apache.spark.sql.connector.read.streaming.Offset;
import org.apache.spark.sql.connector.read.streaming.PartitionOffset;
import org.apache.spark.sql.connector.read.streaming.ReadLimit;
import org.apache.spark.sql.connector.read.streaming.ReadMaxBytes;
import org.apache.spark.sql.connector.read.streaming.ReportsSourceMetrics;
import org.apache.spark.sql.connector.read.streaming.SupportsRealTimeMode;
import org.apache.spark.sql.connector.read.streaming.SupportsTriggerAvailableNow;
import org.jspecify.annotations.Nullable;

/**
 * Plans micro-batches. Spark logs a batch's end offsets before running it, so a replayed batch contains the same
 * events. Runs on the driver. Not thread-safe.
 */
final class HeadraceMicroBatchStream
        implements MicroBatchStream, SupportsTriggerAvailableNow, SupportsRealTimeMode, ReportsSourceMetrics {
    private final Subscription subscription;
    private final ScanBound start;
    private final Optional<Long> maxBytes;
    private final InputPartitionPlanner partitioning;
    private final ReaderFactory readers;
    private final InitialOffsetStore startFile;
    private final SharedClient sharedClient;
    private final HeadraceClient client;
    private final Administration admin;

    private boolean isAvailableNow;

    /** The tail offsets to read up to. */
    private @Nullable StreamOffsets target;

    HeadraceMicroBatchStream(
            Subscription subscription,
            ScanBound start,
            Optional<Long> maxBytes,
            InputPartitionPlanner partitioning,
            ReaderFactory readers,
            InitialOffsetStore startFile) {
        this.subscription = subscription;
        this.start = start;
        this.maxBytes = maxBytes;
        this.partitioning = partitioning;
        this.readers = readers;
        this.startFile = startFile;
        this.sharedClient = SparkClientProvider.acquire(readers.connection());
        this.client = sharedClient.client();
        this.admin = client.administration();
    }

    @Override
    public Offset initialOffset() {
        return startFile.getOrCreate(() -> StreamOffsets.of(subscription.streams(client).stream()
                .map(stream -> start.resolve(client, stream))
                .toList()));
    }

    @Override
    public ReadLimit getDefaultReadLimit() {
        return maxBytes.map(ReadLimit::maxBytes).orElseGet(ReadLimit::allAvailable);
    }

    @Override
    public void prepareForTriggerAvailableNow() {
        isAvailableNow = true;
    }

    @Override
    public Offset latestOffset() {
        throw new UnsupportedOperationException("use latestOffset(Offset, ReadLimit) instead");
    }

    @Override
    public Offset latestOffset(Offset from, ReadLimit limit) {
        StreamOffsets begin = StreamOffsets.of(from);
        StreamOffsets until = target;
        if (until == null || !isAvailableNow) {
            until = tails(begin);
            target = until;
        }
        List<StreamCut> ends = new ArrayList<>();
        for (StreamCut tail : until.cuts().values()) {
            StreamName stream = tail.stream();
            StreamCut startPosition = begin.cuts().get(stream);
            // A newly discovered stream is read from its head, starting with the next batch.
            ends.add(
                    startPosition == null ? ScanBound.EARLIEST.resolve(client, stream) : batchEnd(startPosition, tail));
        }
        StreamOffsets end = StreamOffsets.of(ends);
        return maxBytes(limit)
                .map(bytes -> new SegmentRangeSplitter(admin).limit(end, ranges(begin, end), bytes))
                .orElse(end);
    }

    private StreamCut batchEnd(StreamCut startPosition, StreamCut tail) {
        StreamName stream = tail.stream();
        SegmentGraph graph = new RemoteSegmentGraph(admin, stream, readers.loss());
        return new StreamCut(stream, BatchEndCalculator.compute(startPosition.offsets(), tail.offsets(), graph));
    }

    private static Optional<Long> maxBytes(ReadLimit limit) {
        ReadLimit[] limits =
                limit instanceof CompositeReadLimit composite ? composite.getReadLimits() : new ReadLimit[] {limit};
        return Arrays.stream(limits)
                .filter(ReadMaxBytes.class::isInstance)
                .map(bytes -> ((ReadMaxBytes) bytes).maxBytes())
                .findFirst();
    }

    private StreamOffsets tails(StreamOffsets begin) {
        List<StreamName> current = subscription.streams(client);
        for (StreamName stream : begin.cuts().keySet()) {
            if (subscription.matches(stream) && !current.contains(stream)) {
                readers.loss().report("stream " + stream + " was deleted, including any unread events");
            }
        }
        return StreamOffsets.of(InterruptibleCalls.await(Flowable.fromIterable(current)
                .concatMapEager(stream -> admin.tail(stream).toFlowable())
                .toList()));
    }

    @Override
    public @Nullable Offset reportLatestOffset() {
        return target;
    }

    @Override
    public InputPartition[] planInputPartitions(Offset from, Offset to) {
        return partitioning.of(admin, ranges(StreamOffsets.of(from), StreamOffsets.of(to)));
    }

    /** Returns the segment ranges in a batch. */
    private static List<SegmentRange> ranges(StreamOffsets from, StreamOffsets to) {
        List<SegmentRange> ranges = new ArrayList<>();
        for (StreamCut end : to.cuts().values()) {
            StreamCut begin = from.cuts().get(end.stream());
            if (begin != null) {
                SortedMap<Long, Long> startPosition = begin.offsets();
                end.offsets().forEach((segment, offset) -> {
                    long first = startPosition.getOrDefault(segment, 0L);
                    if (first < offset) {
                        ranges.add(new SegmentRange(end.stream(), segment, first, offset));
                    }
                });
            }
        }
        return ranges;
    }

    /** Plans a real-time batch, in which each task tails one segment for the batch duration. */
    @Override
    public InputPartition[] planInputPartitions(Offset from) {
        if (maxBytes.isPresent() || partitioning.minPartitions().isPresent()) {
            throw new IllegalArgumentException("\"" + SparkConnectorOptions.MAX_BYTES_PER_TRIGGER + "\" and \""
                    + SparkConnectorOptions.MIN_PARTITIONS + "\" are not supported in real-time mode; remove them");
        }
        StreamOffsets begin = StreamOffsets.of(from);
        StreamOffsets next = StreamOffsets.of(latestOffset(begin, ReadLimit.allAvailable()));
        List<InputPartition> partitions = new ArrayList<>();
        for (StreamCut cut : next.cuts().values()) {
            StreamCut startPosition = begin.cuts().get(cut.stream());
            cut.offsets().forEach((segment, offset) -> {
                long first =
                        startPosition == null ? offset : startPosition.offsets().getOrDefault(segment, 0L);
                partitions.add(SegmentPartition.of(new SegmentRange(cut.stream(), segment, first, Long.MAX_VALUE)));
            });
        }
        return partitions.toArray(InputPartition[]::new);
    }

    @Override
    public Offset mergeOffsets(PartitionOffset[] offsets) {
        Map<StreamName, Map<Long, Long>> positions = new HashMap<>();
        for (PartitionOffset offset : offsets) {
            StreamOffsets.parse(((RealTimePartitionReader.TaskOffset) offset).offsets())
                    .cuts()
                    .forEach((stream, cut) -> positions
                            .computeIfAbsent(stream, absent -> new TreeMap<>())
                            .putAll(cut.offsets()));
        }
        return StreamOffsets.of(positions.entrySet().stream()
                .map(stream -> new StreamCut(stream.getKey(), stream.getValue()))
                .toList());
    }

    @Override
    public PartitionReaderFactory createReaderFactory() {
        return readers;
    }

    @Override
    public Offset deserializeOffset(String json) {
        return StreamOffsets.parse(json);
    }

    @Override
    public Map<String, String> metrics(Optional<Offset> consumed) {
        try {
            return consumed.map(
                            offset -> Map.of("bytesBehindLatest", Long.toString(bytesBehind(StreamOffsets.of(offset)))))
                    .orElse(Map.of());
        } catch (UncheckedIOException e) {
            return Map.of(); // a persistent error will surface in the next batch
        }
    }

    private long bytesBehind(StreamOffsets consumed) {
        return InterruptibleCalls.await(Flowable.fromIterable(consumed.cuts().values())
                .concatMap(cut -> client.reader(cut.stream(), Serializers.bytes())
                        .from(ReadFrom.cut(cut))
                        .ranges())
                .reduce(0L, (sum, range) -> sum + range.length()));
    }

    /** Does nothing, because the server keeps no state for this query. */
    @Override
    public void commit(Offset end) {}

    @Override
    public void stop() {
        sharedClient.close();
    }

    /** Returns the source name shown in progress reports. */
    @Override
    public String toString() {
        return "headrace " + subscription;
    }
}
