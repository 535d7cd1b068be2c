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
final class WriterWatermarkTracker implements AutoCloseable {
    static final long UNKNOWN = Long.MIN_VALUE;
    private static final int PREFETCH = 16;

    /** Buffers one stream's watermarks as they arrive from the client's event loop. */
    private static final class WatermarkSubscriber implements Subscriber<StreamWatermark> {
        private final Runnable onUpdate;
        private final Queue<StreamWatermark> arrived = new ConcurrentLinkedQueue<>();
        private volatile @Nullable Subscription subscription;
        private volatile @Nullable Throwable failure;
        private long watermarkMillis = UNKNOWN;

        WatermarkSubscriber(Runnable onUpdate) {
            this.onUpdate = onUpdate;
        }

        @Override
        public void onSubscribe(Subscription upstream) {
            subscription = upstream;
            upstream.request(PREFETCH);
        }

        @Override
        public void onNext(StreamWatermark mark) {
            arrived.add(mark);
            onUpdate.run();
        }

        @Override
        public void onError(Throwable cause) {
            failure = cause;
            onUpdate.run();
        }

        @Override
        public void onComplete() {
            // The stream is sealed, so no further watermarks will arrive.
        }

        void cancel() {
            Subscription upstream = subscription;
            if (upstream != null) {
                upstream.cancel();
            }
        }

        void advance(Collection<SegmentSplit> positions) throws IOException {
            Throwable cause = failure;
            if (cause != null) {
                throw new IOException("failed to read writer watermarks: " + cause.getMessage(), cause);
            }
            for (StreamWatermark next = arrived.peek(); next != null; next = arrived.peek()) {
                StreamWatermark mark = next;
                if (!positions.stream().allMatch(position -> hasReached(mark, position))) {
                    return;
                }
                arrived.remove();
                watermarkMillis = mark.lower().toEpochMilli();
                Subscription upstream = subscription;
                if (upstream != null) {
                    upstream.request(1);
                }
            }
        }

        /**
         * Returns whether a position has reached the watermark. Compares against the watermark's segment for the same
         * keys; a lower segment ID is earlier.
         */
        private static boolean hasReached(StreamWatermark mark, SegmentSplit position) {
            long id = SegmentNames.id(position.splitId());
            for (StreamSegment segment : mark.segments()) {
                if (segment.low() <= position.low() && position.low() < segment.high()) {
                    return segment.id() == id
                            ? position.offset() >= mark.cut().offsets().getOrDefault(id, Long.MAX_VALUE)
                            : segment.id() < id;
                }
            }
            return true;
        }
    }

    private final HeadraceClient client;
    private final Runnable onUpdate;
    private final Map<String, WatermarkSubscriber> streams = new HashMap<>();

    /**
     * Creates a tracker.
     *
     * @param onUpdate called on any thread when the result of {@link #watermarkAt} may have changed
     */
    WriterWatermarkTracker(HeadraceClient client, Runnable onUpdate) {
        this.client = client;
        this.onUpdate = onUpdate;
    }

    /**
     * Returns a lower bound on the time of later events in epoch milliseconds, or {@link #UNKNOWN} if no watermark
     * precedes the positions.
     */
    long watermarkAt(Collection<SegmentSplit> positions) throws IOException {
        Map<String, List<SegmentSplit>> byStream = new HashMap<>();
        for (SegmentSplit position : positions) {
            byStream.computeIfAbsent(SegmentNames.stream(position.splitId()), absent -> new ArrayList<>())
                    .add(position);
        }
        long min = positions.isEmpty() ? UNKNOWN : Long.MAX_VALUE;
        for (Map.Entry<String, List<SegmentSplit>> stream : byStream.entrySet()) {
            WatermarkSubscriber subscriber = streams.computeIfAbsent(stream.getKey(), this::subscribe);
            subscriber.advance(stream.getValue());
            min = Math.min(min, subscriber.watermarkMillis);
        }
        return min;
    }

    /** Stops tracking streams that this subtask no longer reads, because they may be recreated under the same name. */
    void retain(Collection<String> segments) {
        Set<String> active = segments.stream().map(SegmentNames::stream).collect(Collectors.toSet());
        for (String stream : List.copyOf(streams.keySet())) {
            if (!active.contains(stream)) {
                Objects.requireNonNull(streams.remove(stream)).cancel();
            }
        }
    }

    private WatermarkSubscriber subscribe(String stream) {
        WatermarkSubscriber subscriber = new WatermarkSubscriber(onUpdate);
        client.reader(StreamName.of(stream), Serializers.bytes()).watermarks().subscribe(subscriber);
        return subscriber;
    }

    @Override
    public void close() {
        streams.values().forEach(WatermarkSubscriber::cancel);
    }
}
