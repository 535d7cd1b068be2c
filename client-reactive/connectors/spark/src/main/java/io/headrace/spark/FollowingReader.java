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
 * Reads a segment as it grows, for as long as a batch in real-time mode lasts. When the segment has ended, goes on with its successors, if
 * they follow no other segment: that one may be read by another task. Merged segments begin with the next batch, which comes at once if
 * no task has anything to read. On an executor, by one thread.
 */
final class FollowingReader implements SupportsRealTimeRead<InternalRow> {
    /** Each segment may be that many events ahead, beside what the client holds. */
    private static final int EVENTS_AHEAD = 16;

    private static final long DELETED = -1;

    /**
     * What comes from the segments.
     *
     * @param event null when the segment has ended
     * @param length of a segment that has ended; {@link #DELETED} if it is gone
     * @param successors of a segment that has ended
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

    /** Offsets by segment: what was read, and what is next. */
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
            return Flowable.never(); // the stream is sealed: without this wait, one batch would chase the other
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

    /** As Spark 4.2 asks. */
    @Override
    public RecordStatus nextWithTimeout(Long now, Long millis) throws IOException {
        return nextWithTimeout(millis);
    }

    /** No later batch looks at this segment, and no event of it follows that would show a gap. */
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
     * How far a task has come.
     *
     * @param offsets the text of {@link StreamOffsets}
     */
    record Followed(String offsets) implements PartitionOffset {}

    @Override
    public boolean next() {
        throw new UnsupportedOperationException("Spark asks with a time");
    }

    @Override
    public InternalRow get() {
        return Objects.requireNonNull(row, "there is no row yet");
    }

    @Override
    public void close() {
        steps.close();
        use.close();
    }
}
