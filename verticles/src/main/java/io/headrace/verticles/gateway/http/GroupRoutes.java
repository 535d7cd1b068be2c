/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.bridge.member.WorkerCommand;
import io.headrace.bridge.member.WorkerReply;
import io.headrace.bridge.member.WorkerRouter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.spi.admin.GroupReset;
import io.headrace.formats.HttpErrorMapper;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.formats.ResetPosition;
import io.headrace.security.Action;
import io.headrace.security.Operation;
import io.headrace.security.Resource;
import io.headrace.verticles.gateway.ApiRouter;
import io.headrace.verticles.gateway.HttpAuthHandler;
import io.headrace.verticles.gateway.HttpResponses;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * HTTP routes that create, describe, reset and delete reader groups, and remove their readers. They use the client
 * because membership is stored in the readers' shared state.
 */
public final class GroupRoutes {
    private static final String GROUPS = "/v1/scopes/:scope/readergroups";
    static final String GROUP = GROUPS + "/:group";
    private static final String NAME = "readerGroupName";
    private static final String STREAMS = "streamList";

    /** A node that has just failed must not delay the report. */
    private static final long WORKER_QUERY_MILLIS = 2_000;

    private final HeadraceClient client;
    private final Context loop;
    private final InstantSource clock;
    private final RequestBodyReader bodyReader;
    private final WorkerRouter pools;

    public GroupRoutes(
            HeadraceClient client,
            Context loop,
            RequestBodyReader bodyReader,
            InstantSource clock,
            WorkerRouter pools) {
        this.pools = pools;
        this.bodyReader = bodyReader;
        this.client = client;
        this.loop = loop;
        this.clock = clock;
    }

    public void mount(ApiRouter router) {
        // The body names the group, so the handler authorizes its creation.
        router.post(GROUPS, Operation.READ_SCOPE)
                .handler(context -> handle(
                        context,
                        request -> bodyReader.read(request, body -> create(request, JsonBody.parse(body.toString())))));
        router.get(GROUP, Operation.DESCRIBE_GROUP).handler(context -> handle(context, this::get));
        router.delete(GROUP, Operation.DELETE_GROUP).handler(context -> handle(context, this::delete));
        router.get(GROUP + "/lag", Operation.READ_GROUP_LAG).handler(context -> handle(context, this::lag));
        router.post(GROUP + "/remove-reader", Operation.REMOVE_READER)
                .handler(context -> handle(
                        context,
                        request -> bodyReader.read(
                                request, body -> removeReader(request, JsonBody.parse(body.toString())))));
        router.post(GROUP + "/reset", Operation.UPDATE_GROUP)
                .handler(context -> handle(
                        context,
                        request -> bodyReader.read(request, body -> reset(request, JsonBody.parse(body.toString())))));
    }

    /** Creates a group that holds back retention of unread events, like {@code headrace reader-group create}. */
    private Future<?> create(RoutingContext context, JsonBody body) {
        body.allowOnly(Set.of(NAME, STREAMS));
        String scope = context.pathParam("scope");
        String name = body.text(NAME);
        StreamName[] streams = body.texts(STREAMS).stream().map(StreamName::of).toArray(StreamName[]::new);
        Action action = Operation.CREATE_GROUP
                .on(scope, name)
                .withStreams(Stream.of(streams)
                        .map(stream -> Resource.ofSegments(stream.scope(), stream.name()))
                        .toList());
        HttpAuthHandler.require(context, action);
        ReaderGroupConfiguration settings = ReaderGroupConfiguration.of(streams);
        Future<Boolean> done =
                RxFutureAdapter.toFuture(loop, client.readerGroups(scope).create(name, settings));
        return HttpAuthHandler.auditChange(context, action, done, isNew -> isNew)
                .onSuccess(isNew -> HttpResponses.json(
                        context.request(),
                        isNew ? 201 : 200,
                        new JsonObject()
                                .put("scopeName", scope)
                                .put(NAME, name)
                                .put(STREAMS, new JsonArray(List.copyOf(body.texts(STREAMS))))));
    }

    /** Authorizes the route's action for one of the group's streams, which the path does not name. */
    private static void authorizeStream(RoutingContext context, String stream) {
        StreamName name = StreamName.of(stream);
        HttpAuthHandler.require(context, HttpAuthHandler.actionOf(context).withStream(name.scope(), name.name()));
    }

    private Future<?> lag(RoutingContext context) {
        return RxFutureAdapter.toFuture(loop, GroupReport.of(client, group(context), clock))
                .compose(json -> {
                    json.getJsonArray("streams").forEach(stream -> authorizeStream(context, (String) stream));
                    return workers(new StreamName(context.pathParam("scope"), context.pathParam("group")))
                            .map(workers -> json.put("workers", workers));
                })
                .onSuccess(json -> HttpResponses.json(context.request(), 200, json));
    }

    /** Lists the connected workers, which the group's state does not contain. */
    private Future<JsonArray> workers(StreamName group) {
        WorkerCommand query = new WorkerCommand.Describe(group.toString());
        List<Future<WorkerReply>> replies = pools.nodes().live().stream()
                .map(node -> pools.request(node, query, loop).timeout(WORKER_QUERY_MILLIS, TimeUnit.MILLISECONDS))
                .toList();
        return Future.join(replies)
                .otherwiseEmpty()
                .map(joined -> new JsonArray(replies.stream()
                        .flatMap(reply -> reply.result() instanceof WorkerReply.Workers found
                                ? found.workers().stream()
                                : Stream.empty())
                        .sorted(Comparator.comparing(WorkerReply.Worker::reader))
                        .map(worker -> JsonObject.of(
                                "reader",
                                worker.reader(),
                                "member",
                                worker.member(),
                                "unanswered",
                                worker.unanswered()))
                        .toList()));
    }

    private ReaderGroup group(RoutingContext context) {
        return client.readerGroups(context.pathParam("scope")).group(context.pathParam("group"));
    }

    /** Executes or previews a reset, and responds with the changes. */
    private Future<JsonObject> reset(RoutingContext context, JsonBody body) {
        body.allowOnly(Set.of("to", "preview"));
        String scope = context.pathParam("scope");
        String name = context.pathParam("group");
        boolean isPreview = body.flag("preview");
        return RxFutureAdapter.toFuture(loop, GroupReset.plan(client, scope, name, new ResetPosition(body.text("to"))))
                .compose(plan -> {
                    plan.streams().forEach(stream -> authorizeStream(context, stream));
                    if (isPreview) {
                        return Future.succeededFuture(json(plan));
                    }
                    Future<JsonObject> done =
                            RxFutureAdapter.toFuture(loop, plan.execute().toSingle(() -> json(plan)));
                    return HttpAuthHandler.auditChange(context, done);
                })
                .onSuccess(json -> HttpResponses.json(context.request(), 200, json));
    }

    /** Removes a reader of any client. */
    private Future<JsonObject> removeReader(RoutingContext context, JsonBody body) {
        String reader = body.allowOnly(Set.of("reader")).text("reader");
        ReaderGroup group = group(context);
        return RxFutureAdapter.toFuture(loop, group.configuration())
                .compose(settings -> {
                    settings.streams().keySet().forEach(stream -> authorizeStream(context, stream));
                    return RxFutureAdapter.toFuture(loop, group.readers());
                })
                .compose(readers -> {
                    if (!readers.contains(reader)) {
                        throw new ProblemException(
                                404,
                                "reader " + reader + " is not a member of reader group " + group.scope() + "/"
                                        + group.name() + "; its readers are " + readers);
                    }
                    Future<JsonObject> done = RxFutureAdapter.toFuture(
                            loop, group.readerOffline(reader).toSingleDefault(new JsonObject().put("reader", reader)));
                    return HttpAuthHandler.auditChange(context, done);
                })
                .onSuccess(json -> HttpResponses.json(context.request(), 200, json));
    }

    private static JsonObject json(GroupReset plan) {
        JsonArray streams = new JsonArray();
        plan.changes()
                .forEach(change -> streams.add(new JsonObject()
                        .put("stream", change.stream())
                        .put("unreadBytes", change.unreadBytes())
                        .put("unreadBytesThen", change.unreadBytesAfter())
                        .put("isDropped", change.cut().isEmpty())));
        return new JsonObject().put("streams", streams);
    }

    private static void handle(RoutingContext context, Function<RoutingContext, Future<?>> handler) {
        try {
            handler.apply(context).onFailure(cause -> context.fail(HttpErrorMapper.map(cause)));
        } catch (IllegalArgumentException e) {
            context.fail(HttpErrorMapper.map(e));
        }
    }

    /** Responds with compact JSON and only the fields of Pravega's model classes, which reject unknown fields. */
    private Future<?> get(RoutingContext context) {
        ReaderGroup group = group(context);
        return RxFutureAdapter.toFuture(
                        loop,
                        group.configuration()
                                .flatMap(settings -> group.readers()
                                        .map(readers -> new JsonObject()
                                                .put("scopeName", group.scope())
                                                .put(NAME, group.name())
                                                .put(
                                                        STREAMS,
                                                        new JsonArray(List.copyOf(settings.streams()
                                                                .keySet())))
                                                .put("onlineReaderIds", new JsonArray(List.copyOf(readers))))))
                .onSuccess(json -> HttpResponses.json(context.request(), 200, json.encode()));
    }

    private Future<?> delete(RoutingContext context) {
        return RxFutureAdapter.toFuture(loop, group(context).configuration()).compose(settings -> {
            settings.streams().keySet().forEach(stream -> authorizeStream(context, stream));
            return deleteAuthorized(context);
        });
    }

    private Future<?> deleteAuthorized(RoutingContext context) {
        String scope = context.pathParam("scope");
        String group = context.pathParam("group");
        Future<Boolean> done = RxFutureAdapter.toFuture(
                        loop, client.readerGroups(scope).delete(group))
                .map(deleted -> {
                    if (!deleted) {
                        throw new ProblemException(404, "reader group " + scope + "/" + group + " does not exist");
                    }
                    return deleted;
                });
        return HttpAuthHandler.auditChange(context, done)
                .map(deleted -> context.response().setStatusCode(204).end());
    }
}
