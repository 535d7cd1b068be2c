/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.EventReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.verticles.gateway.HttpAnswers;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.Query;
import io.headrace.verticles.gateway.data.format.Places;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.function.Consumer;

/** HTTP routes that publish events and read them from a given position. */
final class EventRoutes {
    static final String EVENTS = "/v1/scopes/:scope/streams/:stream/events";

    private static final int MAX_EVENTS = 1_000;
    private static final int DEFAULT_EVENTS = 100;

    private final HeadraceClient client;
    private final Publisher publisher;
    private final LargeEvents large;
    private final RequestBody bodies;
    private final DataOptions options;

    EventRoutes(
            HeadraceClient client, Publisher publisher, LargeEvents large, RequestBody bodies, DataOptions options) {
        this.client = client;
        this.publisher = publisher;
        this.large = large;
        this.bodies = bodies;
        this.options = options;
    }

    void mount(Router router) {
        router.post(EVENTS).handler(context -> begin(context, this::publish));
        router.get(EVENTS).handler(context -> begin(context, this::read));
    }

    private static void begin(RoutingContext context, Consumer<RoutingContext> handler) {
        try {
            handler.accept(context);
        } catch (IllegalArgumentException | ProblemException e) {
            context.fail(Failures.of(e));
        }
    }

    static StreamName stream(RoutingContext context) {
        return new StreamName(context.pathParam("scope"), context.pathParam("stream"));
    }

    /** Parses the start position of a read request. */
    static ReadFrom from(RoutingContext context, StreamName stream, String byDefault) {
        return Places.parse(stream, Query.parameter(context, "from", byDefault));
    }

    private void publish(RoutingContext context) {
        StreamName stream = stream(context);
        String type = context.request().getHeader("Content-Type");
        LinesPublishing.Keys keys = keys(context);
        Future<Integer> published = type != null && type.startsWith("application/x-ndjson")
                ? bodies.read(
                        context,
                        LinesPublishing.LINES_AT_A_TIME,
                        body -> LinesPublishing.publish(publisher, stream, keys, body.getBytes()))
                : bodies.read(context, body -> publishWhole(stream, keys, body.getBytes()));
        published.map(count -> new JsonObject().put("events", count)).onComplete(done -> answer(context, done));
    }

    private Future<Integer> publishWhole(StreamName stream, LinesPublishing.Keys keys, byte[] event) {
        String key;
        try {
            key = keys.of(event);
        } catch (IllegalArgumentException e) {
            throw ProblemException.badRequest("request body " + e.getMessage());
        }
        return publisher.publish(stream, key, event).map(1);
    }

    private static LinesPublishing.Keys keys(RoutingContext context) {
        String key = Query.parameter(context, "routingKey", "");
        String field = Query.parameter(context, "routingKeyField", "");
        if (!key.isEmpty() && !field.isEmpty()) {
            throw ProblemException.badField("routingKeyField", "cannot be combined with routingKey");
        }
        return field.isEmpty() ? event -> key.isEmpty() ? null : key : new KeyField(field)::of;
    }

    private void read(RoutingContext context) {
        StreamName stream = stream(context);
        String accept = context.request().getHeader("Accept");
        if (accept != null && accept.contains(EventStream.TYPE)) {
            EventStream.begin(context, client, large, stream, options.pingMillis());
            return;
        }
        String from = Query.parameter(context, "from", "earliest");
        ReadFrom parsed = Places.parse(stream, from);
        int limit = limit(Query.parameter(context, "limit", Integer.toString(DEFAULT_EVENTS)));
        Context here = context.vertx().getOrCreateContext();
        Futures.on(here, Places.find(client, stream, parsed))
                .compose(start -> {
                    EventPage page = new EventPage(
                            context, start instanceof ReadFrom.Cut cut ? Places.of(cut.cut()) : from, limit);
                    if (parsed instanceof ReadFrom.Latest) {
                        page.ended();
                        return Future.succeededFuture();
                    }
                    EventReader<byte[]> reader = client.reader(stream, Serializers.bytes())
                            .with(EventFlow.READING)
                            .from(start);
                    return Futures.on(here, client.administration().tail(stream))
                            .onSuccess(tail -> page.begin(reader.until(tail), large));
                })
                .onFailure(cause -> context.fail(Failures.of(cause)));
    }

    private static int limit(String text) {
        try {
            int limit = Integer.parseInt(text);
            if (limit >= 1 && limit <= MAX_EVENTS) {
                return limit;
            }
        } catch (NumberFormatException e) {
            // Rejected below.
        }
        throw ProblemException.badField(
                "limit", "must be an integer between 1 and " + MAX_EVENTS + ", got \"" + text + "\"");
    }

    private static void answer(RoutingContext context, AsyncResult<JsonObject> done) {
        if (context.response().ended() || context.response().closed()) {
            return;
        }
        if (done.succeeded()) {
            HttpAnswers.json(context.request(), 201, done.result());
        } else {
            context.fail(Failures.of(done.cause()));
        }
    }
}
