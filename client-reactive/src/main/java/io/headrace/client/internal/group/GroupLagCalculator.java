/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.NotFoundException;
import io.headrace.client.RejectedException;
import io.headrace.client.SegmentRange;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.admin.StreamLag;
import io.headrace.client.admin.StreamLag.Deleted;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.loop.FanOutLimiter;
import io.headrace.client.spi.ReadFrontier;
import io.headrace.client.spi.SegmentBounds;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Computes a group's lag on one stream, accounting for partially or fully deleted data. Confined to the event loop. */
final class GroupLagCalculator {
    private final LoopResources resources;
    private final StreamName stream;
    private final SortedMap<Long, Long> ends;

    /** @param ends the group's end offsets by segment ID; empty if unbounded */
    private GroupLagCalculator(LoopResources resources, StreamName stream, SortedMap<Long, Long> ends) {
        this.resources = resources;
        this.stream = stream;
        this.ends = ends;
    }

    /**
     * Computes the unread data after the given offsets.
     *
     * @param offsets the read offsets by segment ID; empty if the group has read the entire stream
     * @param state the group state; data after its end segments is excluded
     */
    static Future<StreamLag> compute(
            LoopResources resources, StreamName stream, Map<Long, Long> offsets, GroupState state) {
        GroupLagCalculator calculator = new GroupLagCalculator(resources, stream, state.endsOf(stream));
        return resources
                .streams()
                .head(stream)
                .compose(head ->
                        offsets.isEmpty() ? calculator.lagAfterEnd(head, state) : calculator.lagAt(offsets, head))
                .recover(cause -> cause instanceof NotFoundException
                        ? Future.succeededFuture(new StreamLag(List.of(), Deleted.STREAM, Optional.empty()))
                        : Future.failedFuture(cause));
    }

    /** Adds the write time of the oldest unread event. */
    static Future<StreamLag> withTime(LoopResources resources, StreamName stream, StreamLag lag) {
        Map<Long, Long> offsets = new TreeMap<>();
        lag.unread().stream()
                .filter(range -> range.length() > 0)
                .forEach(range -> offsets.put(range.segmentId(), range.fromOffset()));
        return offsets.isEmpty()
                ? Future.succeededFuture(lag)
                : resources
                        .streams()
                        .writeTimes(stream, offsets)
                        .map(times -> new StreamLag(
                                lag.unread(),
                                lag.deleted(),
                                times.values().stream()
                                        .min(Comparator.naturalOrder())
                                        .map(Instant::ofEpochMilli)))
                        // Pravega servers do not support this call, and the stream may have just been deleted.
                        .recover(cause -> cause instanceof RejectedException || cause instanceof NotFoundException
                                ? Future.succeededFuture(lag)
                                : Future.failedFuture(cause));
    }

    /** Computes the lag on a fully read stream, which may since have been recreated. */
    private Future<StreamLag> lagAfterEnd(SortedMap<Long, Long> head, GroupState state) {
        return ends.isEmpty()
                ? StreamMarkers.isRecreated(resources, stream, state)
                        .compose(recreated -> recreated ? recreatedStreamLag(head) : noLag())
                : noLag();
    }

    private static Future<StreamLag> noLag() {
        return Future.succeededFuture(new StreamLag(List.of(), Deleted.NOTHING, Optional.empty()));
    }

    private Future<StreamLag> recreatedStreamLag(SortedMap<Long, Long> head) {
        return resources
                .streams()
                .segmentsBetween(stream, head, Map.of())
                .compose(ids -> ranges(head, ids))
                .map(ranges -> new StreamLag(ranges, Deleted.FORMER_STREAM, Optional.empty()));
    }

    private Future<StreamLag> lagAt(Map<Long, Long> offsets, SortedMap<Long, Long> head) {
        return resources
                .streams()
                .identities()
                .of(stream)
                .compose(identity -> offsets.keySet().stream().anyMatch(identity::isFormerSegment)
                        ? recreatedStreamLag(head)
                        : lagAfter(offsets, head));
    }

    private Future<StreamLag> lagAfter(Map<Long, Long> offsets, SortedMap<Long, Long> head) {
        return resources
                .streams()
                .segmentsBetween(stream, offsets, ends)
                .compose(ids -> ranges(offsets, ids))
                .compose(ranges -> isDeleted(offsets, ranges)
                        .map(isDeleted ->
                                new StreamLag(ranges, isDeleted ? Deleted.EVENTS : Deleted.NOTHING, Optional.empty())))
                // The controller rejects offsets that are past the end cut or that the stream never had.
                .recover(cause -> {
                    if (cause instanceof RejectedException) {
                        return ends.isEmpty() ? recreatedStreamLag(head) : noLag();
                    }
                    // The end cut has expired, and with it all unread data.
                    return cause instanceof TruncatedException
                            ? Future.succeededFuture(new StreamLag(List.of(), Deleted.EVENTS, Optional.empty()))
                            : Future.failedFuture(cause);
                });
    }

    private Future<Boolean> isDeleted(Map<Long, Long> offsets, List<SegmentRange> retained) {
        Map<Long, Long> starts = new HashMap<>();
        retained.forEach(range -> starts.put(range.segmentId(), range.fromOffset()));
        return new ReadFrontier(segment -> resources.streams().successors(stream, segment), ends)
                .isDataLost(
                        offsets,
                        segment -> starts.containsKey(segment)
                                ? Future.succeededFuture(SegmentBounds.retainedFrom(starts.get(segment)))
                                : SegmentOperations.bounds(resources, SegmentOperations.nameOf(stream, segment)));
    }

    private Future<List<SegmentRange>> ranges(Map<Long, Long> offsets, List<Long> ids) {
        List<Future<Optional<SegmentRange>>> requests = new ArrayList<>();
        FanOutLimiter limiter = new FanOutLimiter();
        ids.stream()
                .filter(id -> offsets.getOrDefault(id, 0L) >= 0)
                .sorted()
                .forEach(id -> requests.add(limiter.submit(() -> range(id, offsets.getOrDefault(id, 0L)))));
        return Future.all(requests)
                .map(all -> requests.stream()
                        .flatMap(request -> request.result().stream())
                        .toList());
    }

    /** Fetches a segment's unread range. The result is empty if the segment has just been deleted. */
    private Future<Optional<SegmentRange>> range(long id, long from) {
        String name = SegmentOperations.nameOf(stream, id);
        long end = ends.getOrDefault(id, StreamCut.END_OF_SEGMENT);
        return SegmentOperations.info(resources, name)
                .map(info -> {
                    long start = Math.max(from, info.startOffset());
                    long stop = end < 0 ? info.writeOffset() : Math.min(end, info.writeOffset());
                    return Optional.of(new SegmentRange(stream, id, start, Math.max(start, stop)));
                })
                .recover(cause -> cause instanceof NotFoundException
                        ? Future.succeededFuture(Optional.empty())
                        : Future.failedFuture(cause));
    }
}
