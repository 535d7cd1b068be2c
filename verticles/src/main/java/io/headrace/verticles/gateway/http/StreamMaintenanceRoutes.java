/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.client.EventReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.spi.admin.ManualScaler;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.formats.ReadPositionFormat;
import io.headrace.security.Operation;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.gateway.HttpResponses;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * HTTP routes that truncate and scale streams. They use the client to resolve positions and to wait until new segments
 * accept writes.
 */
public final class StreamMaintenanceRoutes {
    private static final String STREAM = "/v1/scopes/:scope/streams/:stream";
    private static final int MAX_SEGMENTS = 10_000;

    private final HeadraceClient client;
    private final Context loop;
    private final RequestBodyReader bodyReader;

    public StreamMaintenanceRoutes(HeadraceClient client, Context loop, RequestBodyReader bodyReader) {
        this.client = client;
        this.loop = loop;
        this.bodyReader = bodyReader;
    }

    public void mount(ApiRouter router) {
        router.post(STREAM + "/truncate", Operation.TRUNCATE_STREAM)
                .handler(context -> handle(context, this::truncate));
        router.post(STREAM + "/scale", Operation.SCALE_STREAM).handler(context -> handle(context, this::scale));
    }

    private void handle(RoutingContext context, BiFunction<RoutingContext, JsonBody, Future<JsonObject>> change) {
        Future<JsonObject> done;
        try {
            done = bodyReader.read(context, body -> change.apply(context, JsonBody.parse(body.toString())));
        } catch (IllegalArgumentException | ProblemException e) {
            context.fail(HttpErrorMapper.map(e));
            return;
        }
        done.onSuccess(json -> HttpResponses.json(context.request(), 200, json))
                .onFailure(cause -> context.fail(HttpErrorMapper.map(cause)));
    }

    /**
     * Executes or previews a truncation, and responds with the number of bytes deleted. The returned stream cut
     * identifies the same position even after further writes.
     */
    private Future<JsonObject> truncate(RoutingContext context, JsonBody body) {
        body.allowOnly(Set.of("before", "preview"));
        StreamName stream = EventRoutes.stream(context);
        ReadFrom position = ReadPositionFormat.parse(stream, body.text("before"));
        boolean isPreview = body.flag("preview");
        EventReader<byte[]> reader = client.reader(stream, Serializers.bytes());
        Single<JsonObject> response = reader.from(position).start().flatMap(cut -> {
            Completable done =
                    isPreview ? Completable.complete() : client.administration().truncate(cut);
            return Single.zip(
                            totalBytes(reader),
                            totalBytes(reader.from(ReadFrom.cut(cut))),
                            (total, remaining) -> new JsonObject()
                                    .put("deletedBytes", Math.max(0, total - remaining))
                                    .put("leftBytes", remaining)
                                    .put("cut", ReadPositionFormat.format(cut)))
                    .flatMap(done::toSingleDefault);
        });
        return isPreview ? RxFutureAdapter.toFuture(loop, response) : auditChange(context, response);
    }

    private static Single<Long> totalBytes(EventReader<byte[]> reader) {
        return reader.ranges().map(SegmentRange::length).reduce(0L, Long::sum);
    }

    private Future<JsonObject> scale(RoutingContext context, JsonBody body) {
        StreamName stream = EventRoutes.stream(context);
        int segments = (int) body.allowOnly(Set.of("segments")).number("segments", 1, MAX_SEGMENTS);
        Completable done = ManualScaler.scale(client.administration(), stream, segments);
        return auditChange(context, done.toSingle(() -> new JsonObject().put("segments", segments)));
    }

    private Future<JsonObject> auditChange(RoutingContext context, Single<JsonObject> change) {
        return HttpAuthHandler.auditChange(context, RxFutureAdapter.toFuture(loop, change));
    }
}
