/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.Event;
import io.headrace.client.EventReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReaderOptions;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.spi.Successor;
import io.headrace.connector.SharedClient;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.read.streaming.PartitionOffset;
import org.apache.spark.sql.connector.read.streaming.SupportsRealTimeRead;
import org.jspecify.annotations.Nullable;

/**
 * Tails a segment for the duration of a real-time batch. At the end of the segment, continues with its successors
 * unless they have other predecessors, which another task may be reading. Merged segments start in the next batch,
 * which begins immediately once all tasks have finished. Confined to one executor thread.
 */
final class RealTimePartitionReader implements SupportsRealTimeRead<InternalRow> {
    /** The number of events prefetched per segment, in addition to the client's buffer. */
    private static final int PREFETCH = 16;

    private static final long DELETED = -1;

    /**
     * An event or an end-of-segment marker.
     *
     * @param event the event, or null at the end of the segment
     * @param length the final segment length, or {@link #DELETED} if the segment was deleted
     * @param successors the successors of the finished segment
     */
    private record Item(long segment, @Nullable Event<byte[]> event, long length, List<Long> successors) {

        int size() {
            return event == null ? 0 : event.pointer().length();
        }
    }

    private final StreamName stream;
    private final EventRowConverter rows;
    private final SharedClient sharedClient;
    private final EventQueue<Item> items = new EventQueue<>(Item::size);

    /** The next offset to read, by segment ID. */
    private final Map<Long, Long> positions = new TreeMap<>();

    private @Nullable InternalRow row;

    RealTimePartitionReader(ReaderFactory settings, SegmentRange from) {
        this.stream = from.stream();
        this.rows = new EventRowConverter(settings, stream);
        this.sharedClient = SparkClientProvider.acquire(settings.connection());
        positions.put(from.segmentId(), from.fromOffset());
        tail(from.segmentId(), from.fromOffset()).subscribe(items);
    }

    private Flowable<Item> tail(long segment, long offset) {
        HeadraceClient client = sharedClient.client();
        EventReader<byte[]> reader = client.reader(stream, Serializers.bytes())
                .with(ReaderOptions.defaults().withSkipTruncated(true));
        return reader.events(new SegmentRange(stream, segment, offset, Long.MAX_VALUE))
                .map(event -> new Item(segment, event, 0, List.of()))
                .concatWith(client.administration()
                        .successors(stream, segment)
                        .flatMapPublisher(successors -> continueWithSuccessors(segment, successors)));
    }

    private Flowable<Item> continueWithSuccessors(long segment, List<Successor> successors) {
        if (successors.isEmpty()) {
            return Flowable.never(); // sealed stream: wait, to avoid a busy loop of empty batches
        }
        if (successors.stream().anyMatch(successor -> successor.predecessors().size() > 1)) {
            return Flowable.empty();
        }
        List<Long> ids =
                successors.stream().map(successor -> successor.segment().id()).toList();
        return sharedClient
                .client()
                .administration()
                .segmentLength(stream, segment)
                .onErrorResumeNext(
                        cause -> cause instanceof NotFoundException ? Single.just(DELETED) : Single.error(cause))
                .map(length -> new Item(segment, null, length, ids))
                .toFlowable()
                .concatWith(Flowable.fromIterable(ids)
                        .flatMap(id -> tail(id, 0), false, Math.max(1, ids.size()), PREFETCH));
    }

    @Override
    public RecordStatus nextWithTimeout(Long millis) throws IOException {
        long end = System.nanoTime() + millis * 1_000_000;
        Item item = items.next(millis);
        while (item != null && item.event() == null) {
            onSegmentEnd(item);
            item = items.next(Math.max(0, (end - System.nanoTime()) / 1_000_000));
        }
        if (item != null) {
            onEvent(item.segment(), Objects.requireNonNull(item.event()));
        }
        return RecordStatus.newStatusWithoutArrivalTime(item != null);
    }

    /** The overload called by Spark 4.2. */
    @Override
    public RecordStatus nextWithTimeout(Long now, Long millis) throws IOException {
        return nextWithTimeout(millis);
    }

    /**
     * Replaces a finished segment with its successors. Checks for data loss here because no later event or batch would
     * reveal a trailing gap.
     */
    private void onSegmentEnd(Item end) {
        if (end.length() == DELETED) {
            rows.reportDeletedSegment(end.segment());
        } else {
            rows.checkGap(end.segment(), positions.getOrDefault(end.segment(), 0L), end.length());
        }
        positions.remove(end.segment());
        end.successors().forEach(id -> positions.put(id, 0L));
    }

    private void onEvent(long segment, Event<byte[]> event) {
        long offset = event.pointer().offset();
        rows.checkGap(segment, positions.getOrDefault(segment, 0L), offset);
        positions.put(segment, offset + event.pointer().length());
        row = rows.toRow(event, segment);
    }

    @Override
    public PartitionOffset getOffset() {
        return new TaskOffset(
                StreamOffsets.of(List.of(new StreamCut(stream, positions))).json());
    }

    /**
     * A task's read position.
     *
     * @param offsets the JSON form of {@link StreamOffsets}
     */
    record TaskOffset(String offsets) implements PartitionOffset {}

    @Override
    public boolean next() {
        throw new UnsupportedOperationException("use nextWithTimeout() in real-time mode");
    }

    @Override
    public InternalRow get() {
        return Objects.requireNonNull(row, "no current row");
    }

    @Override
    public void close() {
        items.close();
        sharedClient.close();
    }
}
