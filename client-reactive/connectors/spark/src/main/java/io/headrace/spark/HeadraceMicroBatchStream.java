/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.LostPositionException;
import io.headrace.client.ReadFrom;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.connector.SharedClient;
import io.reactivex.rxjava3.core.Flowable;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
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
    private final SourceDirectory directory;
    private final SharedClient sharedClient;
    private final HeadraceClient client;
    private final Administration admin;

    private final Map<StreamName, CachingSegmentGraph> graphs = new HashMap<>();
    private boolean isAvailableNow;

    /** The tail offsets to read up to. */
    private @Nullable StreamOffsets target;

    HeadraceMicroBatchStream(
            Subscription subscription,
            ScanBound start,
            Optional<Long> maxBytes,
            InputPartitionPlanner partitioning,
            ReaderFactory readers,
            SourceDirectory directory) {
        this.subscription = subscription;
        this.start = start;
        this.maxBytes = maxBytes;
        this.partitioning = partitioning;
        this.readers = readers;
        this.directory = directory;
        this.sharedClient = SparkClientProvider.acquire(readers.connection());
        this.client = sharedClient.client();
        this.admin = client.administration();
    }

    @Override
    public Offset initialOffset() {
        return directory.initialOffsets(() -> StreamOffsets.of(subscription.streams(client).stream()
                .map(stream -> start.resolve(client, stream))
                .toList()));
    }

    @Override
    public ReadLimit getDefaultReadLimit() {
        // Unlike allAvailable(), which Trigger.Once passes, this limit allows a batch to end early.
        return ReadLimit.maxBytes(maxBytes.orElse(Long.MAX_VALUE));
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
        checkIfRecovered(begin, until);
        List<StreamBacklog> backlogs = backlogs(begin, until);
        trimCaches(backlogs);
        Predicate<MicroBatch> fits = maxBytes(limit)
                .map(bytes -> batchLimit(MicroBatch.of(backlogs), bytes))
                .orElse(batch -> true);
        return new BatchEndSelector(backlogs, WriteTimeIndex.of(client, maxBytes.isPresent()), fits)
                .select()
                .end()
                .inHistoriesOf(until);
    }

    private void checkIfRecovered(StreamOffsets begin, StreamOffsets tails) {
        check(begin.cuts().values().stream()
                .filter(cut -> cut.history().orElse(0)
                        != tails.cuts()
                                .getOrDefault(cut.stream(), cut)
                                .history()
                                .orElse(0))
                .toList());
    }

    /** Reports offsets that follow events which a restore or rebuild has lost. A checkpoint omits history 0. */
    private void check(Collection<StreamCut> cuts) {
        InterruptibleCalls.await(Flowable.fromIterable(cuts)
                        .concatMapEager(cut -> client.reader(cut.stream(), Serializers.bytes())
                                .from(ReadFrom.cut(cut.withHistory(
                                        OptionalLong.of(cut.history().orElse(0)))))
                                .start()
                                .ignoreElement()
                                .<String>toFlowable()
                                .onErrorResumeNext(cause -> cause instanceof LostPositionException
                                        ? Flowable.just(String.valueOf(cause.getMessage()))
                                        : Flowable.error(cause)))
                        .toList())
                .forEach(readers.loss()::report);
    }

    /**
     * Limits the size of a batch, and the work that scaling ties to one task. Unless the user has set a limit, a source
     * must not fall behind the query's other sources, because they may share a watermark.
     */
    private Predicate<MicroBatch> batchLimit(MicroBatch backlog, long bytes) {
        boolean needsBalance = partitioning.minPartitions().isEmpty()
                && (maxBytes.isPresent() || (!backlog.isBalanced() && !directory.hasOtherSources()));
        return batch -> batch.bytes() <= bytes && (!needsBalance || batch.isBalanced());
    }

    private List<StreamBacklog> backlogs(StreamOffsets from, StreamOffsets to) {
        List<StreamBacklog> backlogs = new ArrayList<>();
        to.cuts().forEach((stream, end) -> {

            // A newly discovered stream is read from its head.
            StreamCut begin = Objects.requireNonNullElseGet(
                    from.cuts().get(stream), () -> ScanBound.EARLIEST.resolve(client, stream));
            backlogs.add(backlog(begin, end));
        });
        return backlogs;
    }

    private StreamBacklog backlog(StreamCut from, StreamCut to) {
        CachingSegmentGraph graph = graphOf(from.stream());
        graph.refresh();
        try {
            return new StreamBacklog(from, to, graph);
        } catch (UncheckedIOException e) {
            if (!(Objects.requireNonNull(e.getCause()).getCause() instanceof TruncatedException)) {
                throw e;
            }
            // The end has expired too if this batch is replayed after a long time.
            return new StreamBacklog(
                    readers.loss().skipExpired(admin, from), InterruptibleCalls.await(admin.skipExpired(to)), graph);
        }
    }

    private CachingSegmentGraph graphOf(StreamName stream) {
        return graphs.computeIfAbsent(
                stream, absent -> new CachingSegmentGraph(new RemoteSegmentGraph(admin, stream, readers.loss())));
    }

    private void trimCaches(List<StreamBacklog> backlogs) {
        graphs.keySet().retainAll(backlogs.stream().map(StreamBacklog::stream).collect(Collectors.toSet()));
        backlogs.forEach(backlog -> graphOf(backlog.stream()).retain(backlog.all()));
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
        // A batch that is replayed from the checkpoint can end in lost data.
        check(StreamOffsets.of(to).cuts().values());
        return partitioning.of(
                admin,
                MicroBatch.of(backlogs(StreamOffsets.of(from), StreamOffsets.of(to)))
                        .tasks());
    }

    /** Plans a real-time batch, in which each task tails one segment for the batch duration. */
    @Override
    public InputPartition[] planInputPartitions(Offset from) {
        if (maxBytes.isPresent() || partitioning.minPartitions().isPresent()) {
            throw new IllegalArgumentException("\"" + SparkConnectorOptions.MAX_BYTES_PER_TRIGGER + "\" and \""
                    + SparkConnectorOptions.MIN_PARTITIONS + "\" are not supported in real-time mode; remove them");
        }
        StreamOffsets begin = StreamOffsets.of(from);
        StreamOffsets until = tails(begin);
        target = until;
        checkIfRecovered(begin, until);
        List<StreamBacklog> backlogs = backlogs(begin, until);
        trimCaches(backlogs);
        List<InputPartition> partitions = new ArrayList<>();
        for (StreamBacklog backlog : backlogs) {
            StreamCut cut = backlog.emptyPrefix().end();
            String text = cut.toText();
            cut.offsets().keySet().forEach(segment -> partitions.add(new RealTimePartition(text, segment)));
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
                        .toList())
                .inHistoriesOf(Objects.requireNonNull(target));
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
