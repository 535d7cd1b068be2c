/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.StreamWatermark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/**
 * Event time by the watermarks that writers have noted in the streams of a subtask: it has reached the last one that lies before all
 * places where the subtask reads. In the thread of the task.
 */
final class WriterTimes implements AutoCloseable {
    static final long UNKNOWN = Long.MIN_VALUE;
    private static final int AHEAD = 16;

    /** The watermarks of one stream, as they come from the client's event loop. */
    private static final class Marks implements Subscriber<StreamWatermark> {
        private final Runnable whenArrived;
        private final Queue<StreamWatermark> arrived = new ConcurrentLinkedQueue<>();
        private volatile @Nullable Subscription subscription;
        private volatile @Nullable Throwable failure;
        private long passedMillis = UNKNOWN;

        Marks(Runnable whenArrived) {
            this.whenArrived = whenArrived;
        }

        @Override
        public void onSubscribe(Subscription begun) {
            subscription = begun;
            begun.request(AHEAD);
        }

        @Override
        public void onNext(StreamWatermark mark) {
            arrived.add(mark);
            whenArrived.run();
        }

        @Override
        public void onError(Throwable cause) {
            failure = cause;
            whenArrived.run();
        }

        @Override
        public void onComplete() {
            // The stream was sealed: there is no more to wait for than its last event.
        }

        void cancel() {
            Subscription begun = subscription;
            if (begun != null) {
                begun.cancel();
            }
        }

        void advance(Collection<SegmentSplit> places) throws IOException {
            Throwable cause = failure;
            if (cause != null) {
                throw new IOException("the times that writers have noted cannot be read: " + cause.getMessage(), cause);
            }
            for (StreamWatermark next = arrived.peek(); next != null; next = arrived.peek()) {
                StreamWatermark mark = next;
                if (!places.stream().allMatch(place -> isPassed(mark, place))) {
                    return;
                }
                arrived.remove();
                passedMillis = mark.lower().toEpochMilli();
                Subscription begun = subscription;
                if (begun != null) {
                    begun.request(1);
                }
            }
        }

        /** Compares with the segment of the watermark that has the same keys: of two, the one with the lower id comes first. */
        private static boolean isPassed(StreamWatermark mark, SegmentSplit place) {
            long id = SegmentNames.id(place.splitId());
            for (StreamSegment segment : mark.segments()) {
                if (segment.low() <= place.low() && place.low() < segment.high()) {
                    return segment.id() == id
                            ? place.offset() >= mark.cut().offsets().getOrDefault(id, Long.MAX_VALUE)
                            : segment.id() < id;
                }
            }
            return true;
        }
    }

    private final HeadraceClient client;
    private final Runnable whenArrived;
    private final Map<String, Marks> streams = new HashMap<>();

    /** @param whenArrived called by any thread when {@link #at} may have a new answer */
    WriterTimes(HeadraceClient client, Runnable whenArrived) {
        this.client = client;
        this.whenArrived = whenArrived;
    }

    /** How far event time has come, in milliseconds: no later event is older. {@link #UNKNOWN} if nothing was noted before the places. */
    long at(Collection<SegmentSplit> places) throws IOException {
        Map<String, List<SegmentSplit>> byStream = new HashMap<>();
        for (SegmentSplit place : places) {
            byStream.computeIfAbsent(SegmentNames.stream(place.splitId()), absent -> new ArrayList<>())
                    .add(place);
        }
        long least = places.isEmpty() ? UNKNOWN : Long.MAX_VALUE;
        for (Map.Entry<String, List<SegmentSplit>> stream : byStream.entrySet()) {
            Marks marks = streams.computeIfAbsent(stream.getKey(), this::follow);
            marks.advance(stream.getValue());
            least = Math.min(least, marks.passedMillis);
        }
        return least;
    }

    /** Forgets the streams that are not read here any more: the next one of such a name may be another stream. */
    void retain(Collection<String> segments) {
        Set<String> read = segments.stream().map(SegmentNames::stream).collect(Collectors.toSet());
        for (String stream : List.copyOf(streams.keySet())) {
            if (!read.contains(stream)) {
                Objects.requireNonNull(streams.remove(stream)).cancel();
            }
        }
    }

    private Marks follow(String stream) {
        Marks marks = new Marks(whenArrived);
        client.reader(StreamName.of(stream), Serializers.bytes()).watermarks().subscribe(marks);
        return marks;
    }

    @Override
    public void close() {
        streams.values().forEach(Marks::cancel);
    }
}
