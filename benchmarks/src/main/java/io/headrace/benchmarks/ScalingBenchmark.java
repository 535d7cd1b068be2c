/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import io.pravega.client.security.auth.DelegationTokenProviderFactory;
import io.pravega.client.segment.impl.Segment;
import io.pravega.client.segment.impl.SegmentMetadataClient;
import io.pravega.client.segment.impl.SegmentMetadataClientFactory;
import io.pravega.client.segment.impl.SegmentMetadataClientFactoryImpl;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.Stream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** Measures scaling latency by repeatedly splitting and merging a stream's segments under a load of 1,000 events/s. */
final class ScalingBenchmark {
    private static final int SCALES = 10;
    private static final long SCALE_INTERVAL_MILLIS = 300;
    private static final long POLL_MILLIS = 1;
    private static final String STREAM = "scaled";
    private static final Map<Double, Double> ONE_SEGMENT = Map.of(0.0, 1.0);
    private static final Map<Double, Double> TWO_SEGMENTS = Map.of(0.0, 0.5, 0.5, 1.0);

    private final BenchmarkClient client;
    private final SegmentMetadataClientFactory segments;
    private final Histogram scaleLatency = new Histogram(3);
    private final Histogram firstWriteLatency = new Histogram(3);

    private ScalingBenchmark(BenchmarkClient client) {
        this.client = client;
        this.segments = new SegmentMetadataClientFactoryImpl(client.controller, client.connections);
    }

    static void measure(BenchmarkClient client, ResultRecorder results) throws Exception {
        client.createStream(STREAM, 1);
        ScalingBenchmark scaling = new ScalingBenchmark(client);
        BackgroundWriter writer = new BackgroundWriter(client.writer(STREAM, false));
        try {
            scaling.awaitData(scaling.currentSegments(), System.nanoTime());
            writer.resetMaxLatency();
            for (int i = 0; i < SCALES; i++) {
                TimeUnit.MILLISECONDS.sleep(SCALE_INTERVAL_MILLIS);
                scaling.scale(i % 2 == 0 ? TWO_SEGMENTS : ONE_SEGMENT);
            }
        } finally {
            writer.stop();
        }
        results.addMillis(Metric.SCALE_SEGMENTS_P50, scaling.scaleLatency, 50);
        results.addMillis(Metric.SCALE_SEGMENTS_MAX, scaling.scaleLatency, 100);
        results.addMillis(Metric.SCALE_WRITER_P50, scaling.firstWriteLatency, 50);
        results.addMillis(Metric.SCALE_WRITER_MAX, scaling.firstWriteLatency, 100);
        results.add(Metric.SCALE_STALL_MAX, writer.maxLatencyNanos.get() / 1e6);
    }

    private void scale(Map<Double, Double> ranges) throws Exception {
        Set<Segment> before = currentSegments();
        List<Long> ids = before.stream().map(Segment::getSegmentId).toList();
        long start = System.nanoTime();
        var started = client.controller.startScale(Stream.of(client.scope, STREAM), ids, ranges);
        if (!started.get(BenchmarkClient.TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException("scale request was rejected");
        }
        Set<Segment> after = currentSegments();
        while (after.equals(before)) {
            sleepOrTimeOut(start);
            after = currentSegments();
        }
        scaleLatency.recordValue(System.nanoTime() - start);
        awaitData(after, start);
        firstWriteLatency.recordValue(System.nanoTime() - start);
    }

    private Set<Segment> currentSegments() throws Exception {
        return new HashSet<>(client.controller
                .getCurrentSegments(client.scope, STREAM)
                .get(BenchmarkClient.TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .getSegments());
    }

    /** Waits until one of the segments has data. */
    private void awaitData(Set<Segment> open, long start) throws Exception {
        List<SegmentMetadataClient> clients = new ArrayList<>();
        try {
            for (Segment segment : open) {
                clients.add(segments.createSegmentMetadataClient(
                        segment, DelegationTokenProviderFactory.createWithEmptyToken()));
            }
            while (!hasData(clients)) {
                sleepOrTimeOut(start);
            }
        } finally {
            clients.forEach(SegmentMetadataClient::close);
        }
    }

    private static boolean hasData(List<SegmentMetadataClient> segments) throws Exception {
        for (SegmentMetadataClient segment : segments) {
            if (segment.fetchCurrentSegmentLength().get(BenchmarkClient.TIMEOUT_SECONDS, TimeUnit.SECONDS) > 0) {
                return true;
            }
        }
        return false;
    }

    /** Sleeps between polls, and fails once the timeout has elapsed. */
    private static void sleepOrTimeOut(long start) throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        if (System.nanoTime() - start > TimeUnit.SECONDS.toNanos(BenchmarkClient.TIMEOUT_SECONDS)) {
            throw new IllegalStateException(
                    "scaling did not complete within " + BenchmarkClient.TIMEOUT_SECONDS + " s");
        }
    }

    /** Writes a 100 B event with a random key every millisecond, without waiting for acknowledgements. */
    private static final class BackgroundWriter {
        private final EventStreamWriter<byte[]> writer;
        private final AtomicBoolean stopped = new AtomicBoolean();
        private final AtomicLong maxLatencyNanos = new AtomicLong();
        private final AtomicReference<@Nullable Throwable> failed = new AtomicReference<>();
        private final Thread thread = new Thread(this::run, "running-writer");

        BackgroundWriter(EventStreamWriter<byte[]> writer) {
            this.writer = writer;
            thread.start();
        }

        private void run() {
            Random keys = new Random(1);

            while (!stopped.get()) {
                long start = System.nanoTime();
                var unused = writer.writeEvent(Integer.toString(keys.nextInt()), Payload.randomBytes(100))
                        .whenComplete((done, failure) -> {
                            maxLatencyNanos.accumulateAndGet(System.nanoTime() - start, Math::max);
                            if (failure != null) {
                                failed.compareAndSet(null, failure);
                            }
                        });
                try {
                    TimeUnit.MILLISECONDS.sleep(1);
                } catch (InterruptedException e) {
                    return;
                }
            }
        }

        void resetMaxLatency() {
            maxLatencyNanos.set(0);
        }

        /** Stops writing and waits until all events are acknowledged. */
        void stop() throws Exception {
            stopped.set(true);
            thread.join(TimeUnit.SECONDS.toMillis(BenchmarkClient.TIMEOUT_SECONDS));
            writer.close();
            Throwable failure = failed.get();
            if (failure != null) {
                throw new IllegalStateException("failed to write an event", failure);
            }
        }
    }
}
