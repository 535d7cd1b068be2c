/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.SegmentName;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.ProblemException;
import io.headrace.security.Operation;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpResponses;
import io.headrace.verticles.gateway.QueryParameters;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * HTTP routes that report a stream's size, the key ranges of its current segments, and bytes written per segment over
 * time.
 */
public final class SegmentRoutes {
    static final String SEGMENTS = "/v1/scopes/:scope/streams/:stream/segments";

    static final String WRITES = "/v1/scopes/:scope/streams/:stream/writes";

    private static final String DEFAULT_STEP_SECONDS = "60";

    /** Upper bound for numeric parameters; far in the future as a millisecond timestamp. */
    private static final long MAX_NUMBER = 1L << 50;

    private final HeadraceClient client;
    private final Context loop;
    private final InstantSource clock;

    public SegmentRoutes(HeadraceClient client, Context loop, InstantSource clock) {
        this.client = client;
        this.loop = loop;
        this.clock = clock;
    }

    public void mount(ApiRouter router) {
        router.get(SEGMENTS, Operation.READ_STREAM).handler(context -> handle(context, this::segments));
        router.get(WRITES, Operation.READ_STREAM)
                .handler(context -> handle(context, stream -> writes(context, stream)));
    }

    private Single<JsonObject> segments(StreamName stream) {
        return Single.zip(
                client.administration().currentSegments(stream),
                client.reader(stream, Serializers.bytes()).ranges().toList(),
                SegmentRoutes::json);
    }

    private Single<JsonObject> writes(RoutingContext context, StreamName stream) {
        long now = clock.millis();
        return WriteHistory.between(
                        parseNumber(context, "from", ""),
                        Math.min(now, parseNumber(context, "to", Long.toString(now))),
                        parseNumber(context, "step", DEFAULT_STEP_SECONDS))
                .query(client, stream);
    }

    private static long parseNumber(RoutingContext context, String name, String defaultValue) {
        String text = QueryParameters.get(context, name, defaultValue);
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

    private void handle(RoutingContext context, Function<StreamName, Single<JsonObject>> query) {
        Single<JsonObject> result;
        try {
            result = query.apply(EventRoutes.stream(context));
        } catch (IllegalArgumentException | ProblemException e) {
            context.fail(HttpErrorMapper.map(e));
            return;
        }
        RxFutureAdapter.toFuture(loop, result)
                .onSuccess(json -> HttpResponses.json(context.request(), 200, json))
                .onFailure(cause -> context.fail(HttpErrorMapper.map(cause)));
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
