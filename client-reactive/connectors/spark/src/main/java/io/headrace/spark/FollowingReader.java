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
import io.headrace.client.Successor;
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
final class FollowingReader implements SupportsRealTimeRead<InternalRow> {
    /** The number of events prefetched per segment, in addition to the client's buffer. */
    private static final int EVENTS_AHEAD = 16;

    private static final long DELETED = -1;

    /**
     * An event or an end-of-segment marker.
     *
     * @param event the event, or null at the end of the segment
     * @param length the final segment length, or {@link #DELETED} if the segment was deleted
     * @param successors the successors of the finished segment
     */
    private record Step(long segment, @Nullable Event<byte[]> event, long length, List<Long> successors) {

        int size() {
            return event == null ? 0 : event.pointer().length();
        }
    }

    private final StreamName stream;
    private final EventRows rows;
    private final SharedClient use;
    private final EventQueue<Step> steps = new EventQueue<>(Step::size);

    /** The next offset to read, by segment ID. */
    private final Map<Long, Long> places = new TreeMap<>();

    private @Nullable InternalRow row;

    FollowingReader(ReaderFactory settings, SegmentRange from) {
        this.stream = from.stream();
        this.rows = new EventRows(settings, stream);
        this.use = Clients.use(settings.connection());
        places.put(from.segmentId(), from.fromOffset());
        follow(from.segmentId(), from.fromOffset()).subscribe(steps);
    }

    private Flowable<Step> follow(long segment, long offset) {
        HeadraceClient client = use.client();
        EventReader<byte[]> reader = client.reader(stream, Serializers.bytes())
                .with(ReaderOptions.defaults().withSkipTruncated(true));
        return reader.events(new SegmentRange(stream, segment, offset, Long.MAX_VALUE))
                .map(event -> new Step(segment, event, 0, List.of()))
                .concatWith(client.administration()
                        .successors(stream, segment)
                        .flatMapPublisher(successors -> goOn(segment, successors)));
    }

    private Flowable<Step> goOn(long segment, List<Successor> successors) {
        if (successors.isEmpty()) {
            return Flowable.never(); // sealed stream: wait, to avoid a busy loop of empty batches
        }
        if (successors.stream().anyMatch(one -> one.predecessors().size() > 1)) {
            return Flowable.empty();
        }
        List<Long> ids = successors.stream().map(one -> one.segment().id()).toList();
        return use.client()
                .administration()
                .segmentLength(stream, segment)
                .onErrorResumeNext(
                        cause -> cause instanceof NotFoundException ? Single.just(DELETED) : Single.error(cause))
                .map(length -> new Step(segment, null, length, ids))
                .toFlowable()
                .concatWith(Flowable.fromIterable(ids)
                        .flatMap(id -> follow(id, 0), false, Math.max(1, ids.size()), EVENTS_AHEAD));
    }

    @Override
    public RecordStatus nextWithTimeout(Long millis) throws IOException {
        long end = System.nanoTime() + millis * 1_000_000;
        Step step = steps.next(millis);
        while (step != null && step.event() == null) {
            leave(step);
            step = steps.next(Math.max(0, (end - System.nanoTime()) / 1_000_000));
        }
        if (step != null) {
            take(step.segment(), Objects.requireNonNull(step.event()));
        }
        return RecordStatus.newStatusWithoutArrivalTime(step != null);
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
    private void leave(Step end) {
        if (end.length() == DELETED) {
            rows.segmentDeleted(end.segment());
        } else {
            rows.checkGap(end.segment(), places.getOrDefault(end.segment(), 0L), end.length());
        }
        places.remove(end.segment());
        end.successors().forEach(id -> places.put(id, 0L));
    }

    private void take(long segment, Event<byte[]> event) {
        long offset = event.pointer().offset();
        rows.checkGap(segment, places.getOrDefault(segment, 0L), offset);
        places.put(segment, offset + event.pointer().length());
        row = rows.of(event, segment);
    }

    @Override
    public PartitionOffset getOffset() {
        return new Followed(
                StreamOffsets.of(List.of(new StreamCut(stream, places))).json());
    }

    /**
     * A task's read position.
     *
     * @param offsets the JSON form of {@link StreamOffsets}
     */
    record Followed(String offsets) implements PartitionOffset {}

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
        steps.close();
        use.close();
    }
}
