/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.ReadFrom;
import io.headrace.client.RejectedException;
import io.headrace.client.SegmentRange;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.control.LineageCalls;
import io.headrace.client.internal.loop.FanOutLimiter;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Resolves the segment ranges between two stream positions. Must be called on the event loop. */
public final class SegmentRangeResolver {
    private SegmentRangeResolver() {}

    /** Resolves a start to a cut in the current history. */
    public static Future<StreamCut> startCut(LoopResources resources, StreamName stream, ReadFrom from) {
        StreamCut supplied = StartPositionResolver.suppliedCut(stream, from);
        LineageCalls lineages = resources.streams().lineages();
        return supplied == null
                ? lineages.issue(stream, () -> startOffsets(resources, stream, from))
                : lineages.update(supplied);
    }

    private static Future<Map<Long, Long>> startOffsets(LoopResources resources, StreamName stream, ReadFrom from) {
        return StartPositionResolver.resolve(resources, stream, from).map(positions -> {
            Map<Long, Long> offsets = new TreeMap<>();
            positions.forEach((id, position) -> offsets.put(id, position.offset()));
            return offsets;
        });
    }

    /**
     * Resolves the ranges between two positions, ordered by segment ID. A null {@code end} denotes the stream's current
     * tail.
     */
    public static Future<List<SegmentRange>> between(
            LoopResources resources, StreamName stream, ReadFrom from, @Nullable StreamCut end) {
        List<StreamCut> supplied = Stream.of(StartPositionResolver.suppliedCut(stream, from), end)
                .filter(Objects::nonNull)
                .toList();
        return resources
                .streams()
                .lineages()
                .checkAll(supplied)
                .compose(valid -> startOffsets(resources, stream, from))
                .compose(starts -> endOffsets(resources, stream, end)
                        .compose(ends -> resources
                                .streams()
                                .segmentsBetween(stream, starts, ends)
                                .recover(cause -> explainRejection(resources, stream, starts, cause))
                                .compose(ids -> ranges(resources, stream, ids, starts, ends))));
    }

    /** The controller rejects the segments of a deleted stream as it rejects any other invalid cut. */
    private static Future<List<Long>> explainRejection(
            LoopResources resources, StreamName stream, Map<Long, Long> starts, Throwable cause) {
        Future<Void> verified = cause instanceof RejectedException && !starts.isEmpty()
                ? resources.streams().identities().verify(stream, Collections.min(starts.keySet()))
                : Future.succeededFuture();
        return verified.compose(exists -> Future.failedFuture(cause));
    }

    /** Fetches the write time of the oldest data between two positions, if any. See {@link #between}. */
    public static Future<Optional<Instant>> oldestWriteTime(
            LoopResources resources, StreamName stream, ReadFrom from, @Nullable StreamCut end) {
        return between(resources, stream, from, end)
                .compose(ranges -> {
                    Map<Long, Long> positions = new TreeMap<>();
                    ranges.stream()
                            .filter(range -> range.length() > 0)
                            .forEach(range -> positions.put(range.segmentId(), range.fromOffset()));
                    return resources.streams().writeTimes(stream, positions);
                })
                .map(times ->
                        times.values().stream().min(Comparator.naturalOrder()).map(Instant::ofEpochMilli));
    }

    private static Future<Map<Long, Long>> endOffsets(
            LoopResources resources, StreamName stream, @Nullable StreamCut end) {
        return end != null ? Future.succeededFuture(end.offsets()) : SegmentOperations.tailOffsets(resources, stream);
    }

    private static Future<List<SegmentRange>> ranges(
            LoopResources resources, StreamName stream, List<Long> ids, Map<Long, Long> starts, Map<Long, Long> ends) {
        List<Future<Optional<SegmentRange>>> requests = new ArrayList<>();
        FanOutLimiter limiter = new FanOutLimiter();
        ids.stream()
                .sorted()
                .forEach(id -> requests.add(limiter.submit(() -> range(
                        resources,
                        stream,
                        id,
                        starts.get(id),
                        Objects.requireNonNullElse(ends.get(id), StreamCut.END_OF_SEGMENT)))));
        return Future.all(requests)
                .map(ignored -> requests.stream()
                        .flatMap(request -> request.result().stream())
                        .toList());
    }

    private static Future<Optional<SegmentRange>> range(
            LoopResources resources, StreamName stream, long id, @Nullable Long start, long end) {
        if (start != null && start == StreamCut.END_OF_SEGMENT) {
            return Future.succeededFuture(Optional.empty());
        }
        String name = SegmentOperations.nameOf(stream, id);
        return SegmentOperations.info(resources, name).map(info -> Optional.of(range(stream, id, start, end, info)));
    }

    private static SegmentRange range(
            StreamName stream, long id, @Nullable Long start, long end, StreamSegmentInfo info) {
        long from = start == null ? info.startOffset() : Math.max(start, info.startOffset());
        long to = end == StreamCut.END_OF_SEGMENT ? info.writeOffset() : end;
        return new SegmentRange(stream, id, from, Math.max(from, to));
    }
}
