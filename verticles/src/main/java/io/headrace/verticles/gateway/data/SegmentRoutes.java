/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.HeadraceClient;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.SegmentName;
import io.headrace.verticles.gateway.HttpAnswers;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.Query;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * HTTP routes that report a stream's size, the key ranges of its current segments, and bytes written per segment over
 * time.
 */
final class SegmentRoutes {
    static final String SEGMENTS = "/v1/scopes/:scope/streams/:stream/segments";

    static final String WRITES = "/v1/scopes/:scope/streams/:stream/writes";

    private static final String STEP = "60";

    /** Upper bound for numeric parameters; far in the future as a millisecond timestamp. */
    private static final long MAX_NUMBER = 1L << 50;

    private final HeadraceClient client;
    private final Context loop;

    SegmentRoutes(HeadraceClient client, Context loop) {
        this.client = client;
        this.loop = loop;
    }

    void mount(Router router) {
        router.get(SEGMENTS).handler(context -> answer(context, this::segments));
        router.get(WRITES).handler(context -> answer(context, stream -> writes(context, stream)));
    }

    private Single<JsonObject> segments(StreamName stream) {
        return Single.zip(
                client.administration().currentSegments(stream),
                client.reader(stream, Serializers.bytes()).ranges().toList(),
                SegmentRoutes::json);
    }

    private Single<JsonObject> writes(RoutingContext context, StreamName stream) {
        long now = System.currentTimeMillis();
        return WriteHistory.between(
                        number(context, "from", ""),
                        Math.min(now, number(context, "to", Long.toString(now))),
                        number(context, "step", STEP))
                .of(client, stream);
    }

    private static long number(RoutingContext context, String name, String byDefault) {
        String text = Query.parameter(context, name, byDefault);
        try {
            long number = Long.parseLong(text);
            if (number >= 0 && number <= MAX_NUMBER) {
                return number;
            }
        } catch (NumberFormatException e) {
            // Rejected below.
        }
        throw ProblemException.badField(
                name, "must be an integer between 0 and " + MAX_NUMBER + ", got \"" + text + "\"");
    }

    private void answer(RoutingContext context, Function<StreamName, Single<JsonObject>> question) {
        Single<JsonObject> found;
        try {
            found = question.apply(EventRoutes.stream(context));
        } catch (IllegalArgumentException | ProblemException e) {
            context.fail(Failures.of(e));
            return;
        }
        Futures.on(loop, found)
                .onSuccess(json -> HttpAnswers.json(context.request(), 200, json))
                .onFailure(cause -> context.fail(Failures.of(cause)));
    }

    /** @param ranges the stream's segment ranges; excludes segments created after the ranges were fetched */
    private static JsonObject json(List<StreamSegment> current, List<SegmentRange> ranges) {
        Map<Long, SegmentRange> byId = new TreeMap<>();
        ranges.forEach(range -> byId.put(range.segmentId(), range));
        JsonArray segments = new JsonArray();
        current.stream().sorted(Comparator.comparingDouble(StreamSegment::low)).forEach(segment -> {
            SegmentRange range = byId.get(segment.id());
            if (range != null) {
                segments.add(json(segment, range));
            }
        });
        return new JsonObject()
                .put("state", current.isEmpty() ? "sealed" : "open")
                .put("bytes", ranges.stream().mapToLong(SegmentRange::length).sum())
                .put("segments", segments);
    }

    private static JsonObject json(StreamSegment segment, SegmentRange range) {
        return new JsonObject()
                .put("segment", SegmentName.shortName(segment.id()))
                .put("low", segment.low())
                .put("high", segment.high())
                .put("from", range.fromOffset())
                .put("to", range.toOffset());
    }
}
