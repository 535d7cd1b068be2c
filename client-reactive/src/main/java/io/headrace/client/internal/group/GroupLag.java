/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.NotFoundException;
import io.headrace.client.RejectedException;
import io.headrace.client.SegmentRange;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamLag;
import io.headrace.client.StreamLag.Deleted;
import io.headrace.client.StreamName;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.Segments;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Computes a group's lag on one stream, accounting for partially or fully deleted data. Confined to the event loop. */
final class GroupLag {
    private final Resources resources;
    private final StreamName stream;
    private final SortedMap<Long, Long> ends;

    /** @param ends the group's end offsets by segment ID; empty if unbounded */
    private GroupLag(Resources resources, StreamName stream, SortedMap<Long, Long> ends) {
        this.resources = resources;
        this.stream = stream;
        this.ends = ends;
    }

    /**
     * Computes the unread data after the given offsets.
     *
     * @param places the read offsets by segment ID; empty if the group has read the entire stream
     * @param state the group state; data after its end segments is excluded
     */
    static Future<StreamLag> of(Resources resources, StreamName stream, Map<Long, Long> places, GroupState state) {
        SortedMap<Long, Long> own = new TreeMap<>();
        state.ends().forEach((segment, offset) -> SegmentName.parse(segment)
                .filter(name -> name.scopedStream().equals(stream.toString()))
                .ifPresent(name -> own.put(name.id(), offset == Long.MAX_VALUE ? StreamCut.END_OF_SEGMENT : offset)));
        GroupLag unread = new GroupLag(resources, stream, own);
        return resources
                .streams()
                .head(stream)
                .compose(head -> places.isEmpty() ? unread.behindEnd(head, state) : unread.behind(places, head))
                .recover(cause -> cause instanceof NotFoundException
                        ? Future.succeededFuture(new StreamLag(List.of(), Deleted.STREAM, Optional.empty()))
                        : Future.failedFuture(cause));
    }

    /** Adds the write time of the oldest unread event. */
    static Future<StreamLag> withTime(Resources resources, StreamName stream, StreamLag lag) {
        Map<Long, Long> places = new TreeMap<>();
        lag.unread().stream()
                .filter(range -> range.length() > 0)
                .forEach(range -> places.put(range.segmentId(), range.fromOffset()));
        return places.isEmpty()
                ? Future.succeededFuture(lag)
                : resources
                        .streams()
                        .times(stream, places)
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
    private Future<StreamLag> behindEnd(SortedMap<Long, Long> head, GroupState state) {
        return ends.isEmpty()
                ? DeletedData.isCreatedAgain(resources, stream, state)
                        .compose(isAnother -> isAnother ? all(head) : nothing())
                : nothing();
    }

    private static Future<StreamLag> nothing() {
        return Future.succeededFuture(new StreamLag(List.of(), Deleted.NOTHING, Optional.empty()));
    }

    private Future<StreamLag> all(SortedMap<Long, Long> head) {
        return resources
                .streams()
                .segmentsBetween(stream, head, Map.of())
                .compose(ids -> ranges(head, ids))
                .map(ranges -> new StreamLag(ranges, Deleted.FORMER_STREAM, Optional.empty()));
    }

    private Future<StreamLag> behind(Map<Long, Long> places, SortedMap<Long, Long> head) {
        return resources
                .streams()
                .segmentsBetween(stream, places, ends)
                .compose(ids -> ranges(places, ids))
                .map(ranges -> new StreamLag(
                        ranges, isDeleted(places, ranges) ? Deleted.EVENTS : Deleted.NOTHING, Optional.empty()))
                .recover(cause ->
                        cause instanceof RejectedException ? refused(places, head) : Future.failedFuture(cause));
    }

    /**
     * Handles offsets rejected by the controller. They are either past the group's end cut or belong to a previous
     * incarnation of the stream.
     */
    private Future<StreamLag> refused(Map<Long, Long> places, SortedMap<Long, Long> head) {
        return resources
                .streams()
                .successors(stream, Collections.min(places.keySet()))
                .compose(known -> nothing())
                .recover(cause -> cause instanceof NotFoundException ? all(head) : Future.failedFuture(cause));
    }

    private static boolean isDeleted(Map<Long, Long> places, List<SegmentRange> left) {
        Set<Long> there = new HashSet<>();
        left.stream()
                .filter(range -> range.fromOffset() <= places.getOrDefault(range.segmentId(), 0L))
                .forEach(range -> there.add(range.segmentId()));
        return places.entrySet().stream().anyMatch(place -> place.getValue() >= 0 && !there.contains(place.getKey()));
    }

    private Future<List<SegmentRange>> ranges(Map<Long, Long> places, List<Long> ids) {
        List<Future<Optional<SegmentRange>>> asked = new ArrayList<>();
        ids.stream()
                .filter(id -> places.getOrDefault(id, 0L) >= 0)
                .sorted()
                .forEach(id -> asked.add(range(id, places.getOrDefault(id, 0L))));
        return Future.all(asked)
                .map(all -> asked.stream().flatMap(one -> one.result().stream()).toList());
    }

    /** Fetches a segment's unread range. The result is empty if the segment has just been deleted. */
    private Future<Optional<SegmentRange>> range(long id, long from) {
        String name = Segments.nameOf(stream, id);
        long end = ends.getOrDefault(id, StreamCut.END_OF_SEGMENT);
        return Segments.info(resources, name)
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
