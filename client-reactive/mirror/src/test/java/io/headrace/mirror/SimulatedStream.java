/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.spi.SegmentBounds;
import io.headrace.codecs.name.SegmentName;
import io.headrace.mirror.endpoint.ByteRange;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.endpoint.StreamEpoch;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/** Applies random appends, scaling operations, commits and truncations to a stream. */
final class SimulatedStream {
    private final StreamName stream;
    private final MirrorTarget storage;
    private final Random random;
    private StreamEpoch epoch;
    private int lastNumber;

    /** The length history of each segment. */
    final Map<Long, Set<Long>> lengths = new HashMap<>();

    SimulatedStream(StreamName stream, MirrorTarget storage, Random random) {
        this.stream = stream;
        this.storage = storage;
        this.random = random;
        this.epoch = new StreamEpoch(0, 1, ranges(0, 0, 1, 1 + random.nextInt(3)));
        resultOf(storage.createStream(stream, StreamConfiguration.fixed(1), List.of(epoch)));
        trackSegments();
    }

    static <T> T resultOf(Future<T> future) {
        if (!future.succeeded()) {
            throw new AssertionError(future.cause());
        }
        return future.result();
    }

    private List<StreamSegment> ranges(int inEpoch, double low, double high, int count) {
        List<StreamSegment> segments = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            segments.add(new StreamSegment(
                    SegmentName.id(inEpoch, lastNumber++),
                    low + (high - low) * i / count,
                    i == count - 1 ? high : low + (high - low) * (i + 1) / count));
        }
        return segments;
    }

    private void trackSegments() {
        epoch.segments().forEach(segment -> lengths.computeIfAbsent(segment.id(), id -> new HashSet<>(Set.of(0L))));
    }

    private SegmentBounds bounds(long segment) {
        return resultOf(storage.contents().bounds(stream, segment)).orElseThrow();
    }

    void applyRandomOperation() {
        int choice = random.nextInt(20);
        if (choice < 15) {
            append();
        } else if (choice < 17) {
            scale();
        } else if (choice < 18) {
            commitFromEarlierEpoch();
        } else {
            truncate();
        }
    }

    private void append() {
        StreamSegment segment =
                epoch.segments().get(random.nextInt(epoch.segments().size()));
        long from = bounds(segment.id()).end();
        long to = from + 1 + random.nextInt(40);
        byte[] bytes = new byte[(int) (to - from)];
        random.nextBytes(bytes);
        resultOf(storage.append(
                stream,
                new ByteRange(segment.id(), from, to),
                (offset, maxBytes) -> Future.succeededFuture(Unpooled.wrappedBuffer(bytes))));
        lengths.computeIfAbsent(segment.id(), id -> new HashSet<>()).add(to);
    }

    /** Replaces a random run of adjacent segments. */
    private void scale() {
        int from = random.nextInt(epoch.segments().size());
        int to = from + 1 + random.nextInt(epoch.segments().size() - from);
        List<StreamSegment> next = new ArrayList<>(epoch.segments().subList(0, from));
        next.addAll(ranges(
                epoch.number() + 1,
                epoch.segments().get(from).low(),
                epoch.segments().get(to - 1).high(),
                1 + random.nextInt(3)));
        next.addAll(epoch.segments().subList(to, epoch.segments().size()));
        advance(next);
    }

    /**
     * Simulates committing a transaction from an earlier epoch: adds one epoch for the transaction, then another that
     * restores the current key ranges.
     */
    private void commitFromEarlierEpoch() {
        List<StreamSegment> current = epoch.segments();
        int number = epoch.number();
        advance(List.of(new StreamSegment(SegmentName.id(number + 1, 0), 0, 1)));
        append();
        advance(current.stream()
                .map(segment -> new StreamSegment(
                        SegmentName.id(number + 2, SegmentName.numberOf(segment.id())), segment.low(), segment.high()))
                .toList());
    }

    private void advance(List<StreamSegment> segments) {
        epoch = new StreamEpoch(epoch.number() + 1, 1, segments);
        resultOf(storage.advance(stream, epoch));
        trackSegments();
    }

    private void truncate() {
        Map<Long, Long> cut = new HashMap<>();
        for (StreamSegment segment : epoch.segments()) {
            SegmentBounds bounds = bounds(segment.id());
            cut.put(segment.id(), bounds.start() + random.nextInt((int) (bounds.end() - bounds.start()) + 1));
        }
        resultOf(storage.truncate(stream, cut));
    }

    void seal() {
        resultOf(storage.seal(stream));
    }
}
