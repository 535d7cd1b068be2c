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
 * Derives a subtask's event time from writer watermarks. The event time is that of the latest watermark preceding all
 * of the subtask's read positions. Confined to the task thread.
 */
final class WriterTimes implements AutoCloseable {
    static final long UNKNOWN = Long.MIN_VALUE;
    private static final int AHEAD = 16;

    /** Buffers one stream's watermarks as they arrive from the client's event loop. */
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
            // The stream is sealed, so no further watermarks will arrive.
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
                throw new IOException("failed to read writer watermarks: " + cause.getMessage(), cause);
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

        /**
         * Returns whether a position has reached the watermark. Compares against the watermark's segment for the same
         * keys; a lower segment ID is earlier.
         */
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

    /**
     * Creates a tracker.
     *
     * @param whenArrived called on any thread when the result of {@link #at} may have changed
     */
    WriterTimes(HeadraceClient client, Runnable whenArrived) {
        this.client = client;
        this.whenArrived = whenArrived;
    }

    /**
     * Returns a lower bound on the time of later events in epoch milliseconds, or {@link #UNKNOWN} if no watermark
     * precedes the positions.
     */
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

    /** Stops tracking streams that this subtask no longer reads, because they may be recreated under the same name. */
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
