/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.StreamName;
import io.headrace.security.Permission;
import io.headrace.security.Resource;
import io.headrace.verticles.gateway.Body;
import io.headrace.verticles.gateway.HttpAnswers;
import io.headrace.verticles.gateway.Login;
import io.headrace.verticles.gateway.ProblemException;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * HTTP routes that create, describe, reset and delete reader groups. They use the client because membership is stored
 * in the readers' shared state.
 */
final class GroupRoutes {
    private static final String GROUPS = "/v1/scopes/:scope/readergroups";
    static final String GROUP = GROUPS + "/:group";
    private static final String NAME = "readerGroupName";
    private static final String STREAMS = "streamList";

    private final HeadraceClient client;
    private final Context loop;
    private final RequestBody bodies;

    GroupRoutes(HeadraceClient client, Context loop, RequestBody bodies) {
        this.bodies = bodies;
        this.client = client;
        this.loop = loop;
    }

    void mount(Router router) {
        router.post(GROUPS)
                .handler(context -> answer(
                        context,
                        request -> bodies.read(request, body -> create(request, Body.parse(body.toString())))));
        router.get(GROUP).handler(context -> answer(context, this::get));
        router.delete(GROUP).handler(context -> answer(context, this::delete));
        router.get(GROUP + "/lag").handler(context -> answer(context, this::lag));
        router.post(GROUP + "/reset")
                .handler(context -> answer(
                        context, request -> bodies.read(request, body -> reset(request, Body.parse(body.toString())))));
    }

    /** Creates a group that holds back retention of unread events, like {@code headrace reader-group create}. */
    private Future<?> create(RoutingContext context, Body body) {
        body.only(Set.of(NAME, STREAMS));
        String scope = context.pathParam("scope");
        String name = body.text(NAME);
        StreamName[] streams = body.texts(STREAMS).stream().map(StreamName::of).toArray(StreamName[]::new);
        body.texts(STREAMS).forEach(stream -> requireToRead(context, stream));
        ReaderGroupConfiguration settings =
                ReaderGroupConfiguration.of(streams).withRetention(ReaderGroupConfiguration.Retention.BY_CHECKPOINT);
        Future<Boolean> done = Futures.on(loop, client.readerGroups(scope).create(name, settings));
        return Login.changes(context, "createReaderGroup", Resource.readerGroup(scope, name), done, isNew -> isNew)
                .onSuccess(isNew -> HttpAnswers.json(
                        context.request(),
                        isNew ? 201 : 200,
                        new JsonObject()
                                .put("scopeName", scope)
                                .put(NAME, name)
                                .put(STREAMS, new JsonArray(List.copyOf(body.texts(STREAMS))))));
    }

    /**
     * Requires read access to the stream: the gateway queries with its own credentials, and group details reveal stream
     * sizes.
     */
    private static void requireToRead(RoutingContext context, String stream) {
        StreamName name = StreamName.of(stream);
        Login.require(context, Permission.read(Resource.servedBy(name.scope(), name.name())));
    }

    private Future<?> lag(RoutingContext context) {
        return Futures.on(loop, GroupReport.of(client, group(context)))
                .map(json -> {
                    json.getJsonArray("streams").forEach(stream -> requireToRead(context, (String) stream));
                    return json;
                })
                .onSuccess(json -> HttpAnswers.json(context.request(), 200, json));
    }

    private ReaderGroup group(RoutingContext context) {
        return client.readerGroups(context.pathParam("scope")).group(context.pathParam("group"));
    }

    /** Executes or previews a reset, and responds with the changes. */
    private Future<JsonObject> reset(RoutingContext context, Body body) {
        body.only(Set.of("to", "preview"));
        String scope = context.pathParam("scope");
        String name = context.pathParam("group");
        boolean isPreview = body.flag("preview");
        return Futures.on(loop, GroupReset.plan(client, scope, name, body.text("to")))
                .compose(plan -> {
                    plan.streams().forEach(stream -> requireToRead(context, stream));
                    if (isPreview) {
                        return Future.succeededFuture(json(plan));
                    }
                    Future<JsonObject> done = Futures.on(loop, plan.carryOut().toSingle(() -> json(plan)));
                    return Login.changes(context, "updateReaderGroup", Resource.readerGroup(scope, name), done);
                })
                .onSuccess(json -> HttpAnswers.json(context.request(), 200, json));
    }

    private static JsonObject json(GroupReset plan) {
        JsonArray streams = new JsonArray();
        plan.changes()
                .forEach(change -> streams.add(new JsonObject()
                        .put("stream", change.stream())
                        .put("unreadBytes", change.unreadBytes())
                        .put("unreadBytesThen", change.unreadBytesThen())
                        .put("isDropped", change.cut().isEmpty())));
        return new JsonObject().put("streams", streams);
    }

    private static void answer(RoutingContext context, Function<RoutingContext, Future<?>> handler) {
        try {
            handler.apply(context).onFailure(cause -> context.fail(Failures.of(cause)));
        } catch (IllegalArgumentException e) {
            context.fail(Failures.of(e));
        }
    }

    /** Responds only with the fields of Pravega's model classes, which reject unknown fields. */
    private Future<?> get(RoutingContext context) {
        ReaderGroup group = group(context);
        return Futures.on(loop, group.configuration().flatMap(settings -> group.readers()
                        .map(readers -> new JsonObject()
                                .put("scopeName", group.scope())
                                .put(NAME, group.name())
                                .put(
                                        STREAMS,
                                        new JsonArray(
                                                List.copyOf(settings.streams().keySet())))
                                .put("onlineReaderIds", new JsonArray(List.copyOf(readers))))))
                .onSuccess(json -> HttpAnswers.json(context.request(), 200, json));
    }

    private Future<?> delete(RoutingContext context) {
        String scope = context.pathParam("scope");
        String group = context.pathParam("group");
        Future<Boolean> done = Futures.on(loop, client.readerGroups(scope).delete(group))
                .map(deleted -> {
                    if (!deleted) {
                        throw new ProblemException(404, "reader group " + scope + "/" + group + " does not exist");
                    }
                    return deleted;
                });
        return Login.changes(context, "deleteReaderGroup", Resource.readerGroup(scope, group), done)
                .map(deleted -> context.response().setStatusCode(204).end());
    }
}
