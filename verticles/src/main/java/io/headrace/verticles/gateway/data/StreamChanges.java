/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.EventReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.security.Resource;
import io.headrace.verticles.gateway.Body;
import io.headrace.verticles.gateway.HttpAnswers;
import io.headrace.verticles.gateway.Login;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.data.format.Places;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * HTTP routes that truncate and scale streams. They use the client to resolve positions and to wait until new segments
 * accept writes.
 */
final class StreamChanges {
    private static final String STREAM = "/v1/scopes/:scope/streams/:stream";
    private static final int MOST_SEGMENTS = 10_000;

    private final HeadraceClient client;
    private final Context loop;
    private final RequestBody bodies;

    StreamChanges(HeadraceClient client, Context loop, RequestBody bodies) {
        this.client = client;
        this.loop = loop;
        this.bodies = bodies;
    }

    void mount(Router router) {
        router.post(STREAM + "/truncate").handler(context -> answer(context, this::truncate));
        router.post(STREAM + "/scale").handler(context -> answer(context, this::scale));
    }

    private void answer(RoutingContext context, BiFunction<RoutingContext, Body, Future<JsonObject>> change) {
        Future<JsonObject> done;
        try {
            done = bodies.read(context, body -> change.apply(context, Body.parse(body.toString())));
        } catch (IllegalArgumentException | ProblemException e) {
            context.fail(Failures.of(e));
            return;
        }
        done.onSuccess(json -> HttpAnswers.json(context.request(), 200, json))
                .onFailure(cause -> context.fail(Failures.of(cause)));
    }

    /**
     * Executes or previews a truncation, and responds with the number of bytes deleted. The returned stream cut
     * identifies the same position even after further writes.
     */
    private Future<JsonObject> truncate(RoutingContext context, Body body) {
        body.only(Set.of("before", "preview"));
        StreamName stream = EventRoutes.stream(context);
        ReadFrom place = Places.parse(stream, body.text("before"));
        boolean isPreview = body.flag("preview");
        EventReader<byte[]> reader = client.reader(stream, Serializers.bytes());
        Single<JsonObject> answer = reader.from(place).start().flatMap(cut -> {
            Completable done =
                    isPreview ? Completable.complete() : client.administration().truncate(cut);
            return Single.zip(bytes(reader), bytes(reader.from(ReadFrom.cut(cut))), (present, left) -> new JsonObject()
                            .put("deletedBytes", Math.max(0, present - left))
                            .put("leftBytes", left)
                            .put("cut", Places.of(cut)))
                    .flatMap(done::toSingleDefault);
        });
        return isPreview ? Futures.on(loop, answer) : change(context, "truncateStream", stream, answer);
    }

    private static Single<Long> bytes(EventReader<byte[]> reader) {
        return reader.ranges().map(SegmentRange::length).reduce(0L, Long::sum);
    }

    private Future<JsonObject> scale(RoutingContext context, Body body) {
        StreamName stream = EventRoutes.stream(context);
        int segments = (int) body.only(Set.of("segments")).number("segments", 1, MOST_SEGMENTS);
        Completable done = Scaling.scale(client.administration(), stream, segments);
        return change(context, "scale", stream, done.toSingle(() -> new JsonObject().put("segments", segments)));
    }

    private Future<JsonObject> change(
            RoutingContext context, String procedure, StreamName stream, Single<JsonObject> change) {
        return Login.changes(
                context, procedure, Resource.stream(stream.scope(), stream.name()), Futures.on(loop, change));
    }
}
