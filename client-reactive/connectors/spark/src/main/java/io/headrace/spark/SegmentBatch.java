/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.EventReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.connector.SharedClient;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.read.Batch;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;

/** Plans a batch read between two positions in each stream. Runs on the driver. */
final class SegmentBatch implements Batch {
    private final Subscription subscription;
    private final ScanBound start;
    private final ScanBound end;
    private final InputPartitionPlanner partitioning;
    private final ReaderFactory readers;

    SegmentBatch(
            Subscription subscription,
            ScanBound start,
            ScanBound end,
            InputPartitionPlanner partitioning,
            ReaderFactory readers) {
        this.subscription = subscription;
        this.start = start;
        this.end = end;
        this.partitioning = partitioning;
        this.readers = readers;
    }

    @Override
    public InputPartition[] planInputPartitions() {
        try (SharedClient sharedClient = SparkClientProvider.acquire(readers.connection())) {
            HeadraceClient client = sharedClient.client();
            List<SegmentRange> ranges = subscription.streams(client).stream()
                    .flatMap(stream -> ranges(client, stream))
                    .filter(range -> range.length() > 0)
                    .toList();
            return partitioning.of(client.administration(), ranges);
        }
    }

    private Stream<SegmentRange> ranges(HeadraceClient client, StreamName stream) {
        StreamCut from = start.resolve(client, stream);
        StreamCut to = end.resolve(client, stream);
        EventReader<byte[]> reader = client.reader(stream, Serializers.bytes())
                .from(ReadFrom.cut(from))
                .until(to);
        List<SegmentRange> ranges = InterruptibleCalls.await(reader.ranges().toList());
        checkDeletedSegments(new RemoteSegmentGraph(client.administration(), stream, readers.loss()), from, to, ranges);
        // Truncated ranges start later than requested. Restore the requested offset so that the reader detects the gap.
        return ranges.stream().map(range -> {
            long offset = from.offsets().getOrDefault(range.segmentId(), 0L);
            return new SegmentRange(stream, range.segmentId(), Math.min(offset, range.toOffset()), range.toOffset());
        });
    }

    /**
     * Detects fully deleted segments by requesting their lengths. They have no range, so no reader would report them.
     */
    private static void checkDeletedSegments(
            SegmentGraph graph, StreamCut from, StreamCut to, List<SegmentRange> ranges) {
        Set<Long> known = new HashSet<>();
        ranges.forEach(range -> known.add(range.segmentId()));
        Map<Long, Long> ends = to.offsets();
        Deque<Long> open = new ArrayDeque<>(from.offsets().keySet());
        while (!open.isEmpty()) {
            long segment = open.remove();
            boolean isInRange = from.offsets().getOrDefault(segment, 0L) < ends.getOrDefault(segment, Long.MAX_VALUE);
            if (isInRange && known.add(segment) && graph.end(segment).isEmpty() && !ends.containsKey(segment)) {
                graph.successors(segment)
                        .forEach(next -> open.add(next.segment().id()));
            }
        }
    }

    @Override
    public PartitionReaderFactory createReaderFactory() {
        return readers;
    }
}
