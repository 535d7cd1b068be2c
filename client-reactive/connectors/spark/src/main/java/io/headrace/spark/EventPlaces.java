/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.Administration;
import io.headrace.client.SegmentRange;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Splits segment ranges at event boundaries. The server indexes only some boundaries, so sizes are approximate; see
 * {@link Administration#eventsFrom}. Runs on the driver.
 */
final class EventPlaces {
    private static final int CALLS_AT_A_TIME = 16;

    private final Administration streams;

    EventPlaces(Administration streams) {
        this.streams = streams;
    }

    /**
     * Returns end offsets that limit a batch to about {@code maxBytes}. Each segment gets a proportional share and at
     * least one event.
     *
     * @param ranges the batch's ranges up to {@code end}
     */
    StreamOffsets shorten(StreamOffsets end, Collection<SegmentRange> ranges, long maxBytes) {
        long bytes = length(ranges);
        if (bytes <= maxBytes) {
            return end;
        }
        double part = (double) maxBytes / bytes;
        Map<StreamName, Map<Long, Long>> places = new TreeMap<>(end.cuts().comparator());
        end.cuts().forEach((stream, cut) -> places.put(stream, new TreeMap<>(cut.offsets())));
        Flowable<SegmentRange> shorter = Flowable.fromIterable(ranges)
                .concatMapEager(
                        range -> near(range, part)
                                .map(offset -> part(range, range.fromOffset(), offset))
                                .toFlowable(),
                        CALLS_AT_A_TIME,
                        1);
        for (SegmentRange range : Answers.await(shorter.toList())) {
            places.computeIfAbsent(range.stream(), absent -> new TreeMap<>()).put(range.segmentId(), range.toOffset());
        }
        return StreamOffsets.of(places.entrySet().stream()
                .map(stream -> new StreamCut(stream.getKey(), stream.getValue()))
                .toList());
    }

    /**
     * Splits ranges into {@code number} or slightly more parts of similar size. Returns fewer if the server has too few
     * indexed boundaries.
     */
    List<SegmentRange> divide(Collection<SegmentRange> ranges, long number) {
        double bytes = length(ranges);
        return Answers.await(Flowable.fromIterable(ranges)
                .concatMap(range -> divide(range, (int) Math.ceil(number * (range.length() / bytes))))
                .toList());
    }

    private Flowable<SegmentRange> divide(SegmentRange range, int parts) {
        return Flowable.range(1, parts - 1)
                .concatMapEager(i -> near(range, (double) i / parts).toFlowable(), CALLS_AT_A_TIME, 1)
                .concatWith(Flowable.just(range.toOffset()))
                .toList()
                .flattenAsFlowable(ends -> parts(range, ends));
    }

    private static List<SegmentRange> parts(SegmentRange range, List<Long> ends) {
        List<SegmentRange> parts = new ArrayList<>();
        long from = range.fromOffset();
        for (long end : ends) {
            if (from < end) {
                parts.add(part(range, from, end));
                from = end;
            }
        }
        return parts;
    }

    private static SegmentRange part(SegmentRange of, long from, long to) {
        return new SegmentRange(of.stream(), of.segmentId(), from, to);
    }

    /** Emits the first indexed event boundary after the given fraction of a range. */
    private Single<Long> near(SegmentRange range, double part) {
        long wanted = range.fromOffset() + Math.max(1, (long) (part * range.length()));
        return streams.eventsFrom(range.stream(), Map.of(range.segmentId(), wanted))
                .map(places -> Math.min(range.toOffset(), places.getOrDefault(range.segmentId(), range.toOffset())));
    }

    private static long length(Collection<SegmentRange> ranges) {
        return ranges.stream().mapToLong(SegmentRange::length).sum();
    }
}
