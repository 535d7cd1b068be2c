/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.testkit.runner.TestTier;
import io.reactivex.rxjava3.core.Flowable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Writes events in event-time order to two streams that scale at random. An event is JSON such as
 * {@code {"k":"7","n":120}}, with a routing key and an event time in seconds. Some events are written twice. No event is
 * late for a watermark delay of {@link #DELAY_SECONDS}, so streaming and batch queries must have the same result.
 */
public final class ScalingHistory {
    /** Exceeds the event time that one {@linkplain #writeStep step} covers, within which segments are not in step. */
    public static final int DELAY_SECONDS = 30;

    /** The event time of the event that {@link #closeWindows} writes. */
    public static final int END_SECONDS = 6_000_000;

    private static final int STEP_SECONDS = 20;
    private static final int STEPS_PER_PHASE = 8;
    private static final int KEYS = 16;

    private final HeadraceClient client;
    private final Administration admin;
    private final List<StreamName> streams;
    private final Random random;
    private int seconds = 60;

    /** Creates a scope with the streams {@code a} and {@code b}, which start with two to four segments. */
    public ScalingHistory(HeadraceClient client, String scope, long seed) {
        this.client = client;
        this.admin = client.administration();
        this.streams = List.of(new StreamName(scope, "a"), new StreamName(scope, "b"));
        this.random = new Random(seed);
        admin.createScope(scope).ignoreElement().blockingAwait();
        for (StreamName stream : streams) {
            // The initial segment count is also the minimum.
            admin.createStream(stream, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES))
                    .ignoreElement()
                    .blockingAwait();
            replace(stream, admin.currentSegments(stream).blockingGet(), 2 + random.nextInt(3));
            admin.tail(stream).flatMapCompletable(admin::truncate).blockingAwait();
        }
    }

    /** Returns one fixed seed, or fresh ones in the soak tier. {@code -Dheadrace.seed=n} selects a single seed. */
    public static LongStream seeds() {
        Long single = Long.getLong("headrace.seed");
        if (single != null) {
            return LongStream.of(single);
        }
        return TestTier.current() == TestTier.SOAK
                ? new Random().longs(Integer.getInteger("headrace.seeds", 6), 0, 1L << 47)
                : LongStream.of(1);
    }

    /** Returns the streams {@code a} and {@code b}. */
    public List<StreamName> streams() {
        return streams;
    }

    /** Writes a few minutes of event time to both streams, then replaces up to three adjacent segments of either. */
    public void writeAndScale() {
        writeAndScale(() -> {});
    }

    /** Like {@link #writeAndScale()}, but runs an action before each of the writes. */
    public void writeAndScale(Runnable beforeStep) {
        for (int step = 0; step < STEPS_PER_PHASE; step++) {
            beforeStep.run();
            writeStep();
        }
        // Stream b scales less often, so that its reader could run ahead.
        StreamName stream = streams.get(random.nextInt(4) / 3);
        List<StreamSegment> current = admin.currentSegments(stream).blockingGet();
        int count = 1 + random.nextInt(Math.min(3, current.size()));
        int first = random.nextInt(current.size() - count + 1);
        replace(stream, current.subList(first, first + count), 1 + random.nextInt(3));
    }

    private void writeStep() {
        for (StreamName stream : streams) {
            List<String> events = new ArrayList<>();
            for (int time = seconds; time < seconds + STEP_SECONDS; time++) {
                events.addAll(Collections.nCopies(random.nextInt(10) == 0 ? 2 : 1, event(random.nextInt(KEYS), time)));
            }
            write(stream, events);
        }
        seconds += STEP_SECONDS;
    }

    /** Deletes all events of stream {@code a}, and lets its current segments expire. Restarts the server two weeks later. */
    public void expire(HeadraceServer server) {
        StreamName stream = streams.get(0);
        StreamCut position = admin.tail(stream).blockingGet();
        replace(stream, admin.currentSegments(stream).blockingGet(), 2);
        server.restartWithClockOffset(Duration.ofDays(15));
        for (int epoch = 0; epoch < 20; epoch++) {
            replace(stream, admin.currentSegments(stream).blockingGet(), 2);
        }
        admin.tail(stream).flatMapCompletable(admin::truncate).blockingAwait();
        eventually(() -> !admin.skipExpired(position).blockingGet().equals(position));
    }

    /** Writes a last event to each stream, which moves a watermark past all others. */
    public void closeWindows() {
        streams.forEach(stream -> write(stream, List.of(event(0, END_SECONDS))));
    }

    private static String event(int key, int time) {
        return "{\"k\":\"" + key + "\",\"n\":" + time + "}";
    }

    private void write(StreamName stream, List<String> events) {
        client.writer(stream, Serializers.utf8())
                .writeAll(Flowable.fromIterable(events), event -> event.substring(0, event.indexOf(',')))
                .blockingAwait();
    }

    private void replace(StreamName stream, List<StreamSegment> segments, int parts) {
        double low = segments.get(0).low();
        double high = segments.get(segments.size() - 1).high();
        List<KeyRange> ranges = new ArrayList<>();
        for (int left = parts; left > 0; left--) {
            double end = left == 1 ? high : low + (high - low) / left;
            ranges.add(new KeyRange(low, end));
            low = end;
        }
        admin.scale(stream, segments.stream().map(StreamSegment::id).collect(Collectors.toSet()), ranges)
                .blockingAwait();
    }

    /** Compares the result rows of two queries, which start with {@code count}, {@code distinct} or {@code pair}. */
    public static void assertSameResults(List<String> streaming, List<String> batch) {
        assertThat(countByKind(batch)).containsOnlyKeys("count", "distinct", "pair");
        assertThat(countByKind(streaming)).isEqualTo(countByKind(batch));
        assertThat(streaming.stream().sorted().toList())
                .isEqualTo(batch.stream().sorted().toList());
    }

    private static Map<String, Long> countByKind(List<String> rows) {
        return rows.stream()
                .collect(Collectors.groupingBy(row -> row.substring(0, row.indexOf(' ')), Collectors.counting()));
    }
}
