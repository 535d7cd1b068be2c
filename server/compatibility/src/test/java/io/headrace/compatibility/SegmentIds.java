/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.pravega.client.segment.impl.Segment;
import io.pravega.client.stream.Stream;
import io.pravega.client.stream.StreamCut;
import io.pravega.client.stream.impl.StreamCutImpl;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Helpers for segment IDs, manual scaling and stream cuts. A segment ID holds the epoch in the high 32 bits and the
 * segment number in the low 32 bits.
 */
final class SegmentIds {
    private SegmentIds() {}

    static long id(int number, int epoch) {
        return ((long) epoch << 32) | number;
    }

    static Set<Long> current(Client client, String stream) {
        Set<Long> ids = new TreeSet<>();
        for (Segment segment : client.controller()
                .getCurrentSegments(client.scope(), stream)
                .join()
                .getSegments()) {
            ids.add(segment.getSegmentId());
        }
        return ids;
    }

    /** Returns the IDs of a segment's successors. */
    static Set<Long> successors(Client client, String stream, long id) {
        Set<Long> ids = new TreeSet<>();
        client.controller()
                .getSuccessors(new Segment(client.scope(), stream, id))
                .join()
                .getSegmentToPredecessor()
                .keySet()
                .forEach(successor -> ids.add(successor.getSegment().getSegmentId()));
        return ids;
    }

    /** Scales the stream and waits until the new segments are active. */
    static boolean scale(Client client, String stream, List<Long> sealed, double... bounds) {
        try {
            return client.controller()
                    .scaleStream(client.scopedStream(stream), sealed, ranges(bounds), client.executor())
                    .getFuture()
                    .get(HANG_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Like {@link #scale}, but avoids the client's one-second delay before it checks for completion. */
    static void scaleQuickly(Client client, String stream, List<Long> sealed, Set<Long> expected, double... bounds) {
        assertThat(startScale(client, stream, sealed, bounds).join()).isTrue();
        awaitCurrent(client, stream, expected);
    }

    /** Sends a scale request. The future completes when the request is accepted or rejected. */
    static CompletableFuture<Boolean> startScale(Client client, String stream, List<Long> sealed, double... bounds) {
        return client.controller().startScale(client.scopedStream(stream), sealed, ranges(bounds));
    }

    /** Waits until the stream's current segments equal {@code expected}. */
    static void awaitCurrent(Client client, String stream, Set<Long> expected) {
        eventually("segments " + expected, () -> current(client, stream), expected::equals);
    }

    private static Map<Double, Double> ranges(double... bounds) {
        Map<Double, Double> ranges = new TreeMap<>();
        for (int i = 0; i + 1 < bounds.length; i++) {
            ranges.put(bounds[i], bounds[i + 1]);
        }
        return ranges;
    }

    /** Creates a stream cut from offsets keyed by segment ID. */
    static StreamCut cut(Client client, String stream, Map<Long, Long> offsets) {
        Stream scopedStream = client.scopedStream(stream);
        Map<Segment, Long> positions = new HashMap<>();
        offsets.forEach((id, offset) -> positions.put(new Segment(client.scope(), stream, id), offset));
        assertThat(positions).isNotEmpty();
        return new StreamCutImpl(scopedStream, positions);
    }
}
