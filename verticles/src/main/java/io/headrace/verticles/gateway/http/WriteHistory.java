/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.client.EventReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.SegmentName;
import io.headrace.formats.ProblemException;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.List;

/**
 * Computes the bytes written to each segment of a stream in fixed time steps. No counters are kept: the values are
 * derived from the offsets that segments record for each time. They are therefore as accurate as {@link ReadFrom#time}
 * and exclude deleted data.
 *
 * @param fromMillis the start time, a multiple of the step
 * @param stepMillis the step length, a whole number of seconds
 * @param steps the number of steps, from 1 to {@link #MAX_STEPS}
 */
record WriteHistory(long fromMillis, long stepMillis, int steps) {
    static final int MAX_STEPS = 200;

    private static final long MILLIS_PER_SECOND = 1_000;

    /** Maximum number of data points per response. */
    private static final int MAX_DATA_POINTS = 50_000;

    /** Maximum number of concurrent controller calls. */
    private static final int MAX_CONCURRENT_CALLS = 8;

    /** Creates a history whose steps cover the given interval. */
    static WriteHistory between(long fromMillis, long toMillis, long stepSeconds) {
        long step = Math.max(1, stepSeconds) * MILLIS_PER_SECOND;
        long from = Math.floorDiv(fromMillis, step) * step;
        long steps = Math.floorDiv(toMillis - from, step) + 1;
        if (steps < 1 || steps > MAX_STEPS) {
            throw ProblemException.badField(
                    "step", "must divide the requested interval into 1 to " + MAX_STEPS + " steps, got " + steps);
        }
        return new WriteHistory(from, step, (int) steps);
    }

    Single<JsonObject> query(HeadraceClient client, StreamName stream) {
        EventReader<byte[]> reader = client.reader(stream, Serializers.bytes());
        Single<List<StreamCut>> bounds = Flowable.range(0, steps + 1)
                .concatMapEager(
                        step -> reader.from(ReadFrom.time(Instant.ofEpochMilli(fromMillis + step * stepMillis)))
                                .start()
                                .toFlowable(),
                        MAX_CONCURRENT_CALLS,
                        1)
                .toList();
        return bounds.flatMap(
                cuts -> reader.from(ReadFrom.earliest()).ranges().toList().map(ranges -> json(cuts, ranges)));
    }

    JsonObject json(List<StreamCut> bounds, List<SegmentRange> ranges) {
        JsonArray segments = new JsonArray();
        for (SegmentRange range : ranges) {
            JsonArray bytes = new JsonArray();
            long sum = 0;
            for (int i = 0; i < steps; i++) {
                long written = Math.max(0, offsetAt(range, bounds.get(i + 1)) - offsetAt(range, bounds.get(i)));
                sum += written;
                bytes.add(written);
            }
            if (sum > 0) {
                segments.add(new JsonObject()
                        .put("segment", SegmentName.shortName(range.segmentId()))
                        .put("bytes", bytes));
            }
        }
        if ((long) segments.size() * steps > MAX_DATA_POINTS) {
            throw ProblemException.badField(
                    "step",
                    "is too small for " + segments.size() + " segments; use a larger step or a shorter interval");
        }
        return new JsonObject()
                .put("from", fromMillis)
                .put("stepSeconds", stepMillis / MILLIS_PER_SECOND)
                .put("segments", segments);
    }

    /**
     * Returns a segment's offset at a stream cut. A cut covers all segments of one epoch, so an older segment that is
     * not in it was already replaced, and a newer one did not exist yet.
     */
    private static long offsetAt(SegmentRange range, StreamCut cut) {
        Long offset = cut.offsets().get(range.segmentId());
        if (offset == null) {
            int epoch = cut.offsets().keySet().stream()
                    .mapToInt(SegmentName::epochOf)
                    .max()
                    .orElse(0);
            return SegmentName.epochOf(range.segmentId()) <= epoch ? range.toOffset() : range.fromOffset();
        }
        return offset == StreamCut.END_OF_SEGMENT
                ? range.toOffset()
                : Math.max(range.fromOffset(), Math.min(range.toOffset(), offset));
    }
}
