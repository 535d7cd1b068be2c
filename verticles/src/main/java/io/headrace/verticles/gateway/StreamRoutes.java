/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.codecs.name.Names;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.headrace.security.Resource;
import io.headrace.verticles.gateway.AdminApi.Answer;
import io.headrace.verticles.gateway.NameLists.Page;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** HTTP routes that list, create, update, seal and delete streams, and report their scaling state. */
final class StreamRoutes {
    private static final String STREAMS = "/v1/scopes/:scope/streams";
    private static final String STREAM = STREAMS + "/:stream";
    private static final String STATE = "streamState";
    private static final String SEALED = "SEALED";

    /** Page size limit. A single stream can have tens of thousands of characters in tags. */
    private static final int PAGE_CHARACTERS = 256 << 10;

    /** Number of concurrent stream lookups. In a cluster, each round waits for the log. */
    private static final int STREAMS_AT_A_TIME = 100;

    private final StreamPartitions partitions;
    private final NameLists lists;

    StreamRoutes(StreamPartitions partitions, NameLists lists) {
        this.partitions = partitions;
        this.lists = lists;
    }

    void mount(AdminApi api, Router router) {
        api.route(router, HttpMethod.GET, STREAMS, this::list);
        api.route(router, HttpMethod.POST, STREAMS, this::create);
        api.route(router, HttpMethod.GET, STREAM, context -> get(AdminApi.stream(context)));
        api.route(router, HttpMethod.PUT, STREAM, this::update);
        api.route(router, HttpMethod.DELETE, STREAM, this::delete);
        api.route(router, HttpMethod.PUT, STREAM + "/state", this::seal);
        api.route(router, HttpMethod.GET, STREAM + "/scaling", context -> scaling(AdminApi.stream(context)));
        api.route(router, HttpMethod.GET, STREAM + "/scaling-events", this::scalingEvents);
    }

    private Future<Answer> list(RoutingContext context) {
        String scope = AdminApi.scope(context);
        NameLists seen = lists.seenBy(Login.of(context));
        boolean all = "true".equals(AdminApi.parameter(context, "showInternalStreams"));
        Function<String, Future<Page>> names =
                switch (AdminApi.parameter(context, "filter_type")) {
                    case "" -> token -> all ? seen.allStreams(scope, token) : seen.userStreams(scope, token);
                    case "showInternalStreams" -> token -> seen.internalStreams(scope, token);
                    case "tag" -> {
                        String tag = AdminApi.parameter(context, "filter_value");
                        yield token -> seen.streamsWithTag(tag, scope, token);
                    }
                    default ->
                        throw ProblemException.badRequest("filter_type must be tag or showInternalStreams, got \""
                                + AdminApi.parameter(context, "filter_type") + "\"");
                };
        return list(scope, names, AdminApi.token(context));
    }

    private Future<Answer> list(String scope, Function<String, Future<Page>> names, String token) {
        return names.apply(token)
                .compose(page -> page(scope, page, 0, new ArrayList<>(), 0))
                // Skip to the next page if all streams on this one were deleted concurrently.
                .compose(page -> page.streams().isEmpty() && !page.token().isEmpty()
                        ? list(scope, names, page.token())
                        : Future.succeededFuture(Answer.ok(AdminApi.page("streams", page.streams(), page.token()))));
    }

    /** @param token the continuation token; see {@link Page} */
    private record StreamPage(List<JsonObject> streams, String token) {}

    /**
     * Fills a page in batches until it reaches the size limit or contains all streams.
     *
     * @param from the index of the next name to add
     * @param characters the current page size
     */
    private Future<StreamPage> page(String scope, Page page, int from, List<JsonObject> streams, long characters) {
        List<String> names = page.names();
        if (from == names.size() || characters >= PAGE_CHARACTERS) {
            return Future.succeededFuture(
                    new StreamPage(streams, from == names.size() ? page.token() : names.get(from - 1)));
        }
        int to = Math.min(from + STREAMS_AT_A_TIME, names.size());
        List<Future<StreamReply.@Nullable Configuration>> some = names.subList(from, to).stream()
                .map(name -> configuration(new StreamName(scope, name)).otherwise(StreamRoutes::goneMeanwhile))
                .toList();
        return Future.all(some).compose(all -> {
            long length = characters;
            int done = from;
            for (StreamReply.@Nullable Configuration found : all.<StreamReply.@Nullable Configuration>list()) {
                if (length >= PAGE_CHARACTERS) {
                    break;
                }
                done++;
                if (found != null) {
                    JsonObject stream = StreamJson.of(found.stream(), found.configuration());
                    streams.add(stream);
                    length += stream.encode().length();
                }
            }
            return page(scope, page, done, streams, length);
        });
    }

    private Future<Answer> create(RoutingContext context) {
        Body body = AdminApi.body(context).only(StreamJson.FIELDS);
        StreamName stream = new StreamName(AdminApi.scope(context), body.text("streamName"));
        StreamConfiguration configuration = StreamJson.read(body);
        Future<Answer> done = partitions
                .checkQuota(context, stream)
                .compose(allowed -> partitions.ask(
                        new StreamCommand.CreateStream(stream, configuration), StreamReply.CreateStreamStatus.class))
                .map(status -> switch (status) {
                    case SUCCESS -> Answer.created(StreamJson.of(stream, configuration));
                    case STREAM_EXISTS -> throw new ProblemException(409, "stream " + stream + " already exists");
                    case SCOPE_NOT_FOUND -> throw ScopeRoutes.missing(stream.scope());
                    case INVALID_STREAM_NAME ->
                        throw ProblemException.badRequest(
                                "invalid stream name \"" + stream.stream() + "\": " + Names.rule(Names.MAX_USER_NAME));
                    case FAILURE -> throw new ProblemException(500, "failed to create stream " + stream);
                });
        return changes(context, "createStream", stream, done);
    }

    private Future<Answer> get(StreamName stream) {
        return configuration(stream).map(found -> Answer.ok(StreamJson.of(found.stream(), found.configuration())));
    }

    private Future<Answer> update(RoutingContext context) {
        StreamName stream = AdminApi.stream(context);
        StreamConfiguration configuration =
                StreamJson.read(AdminApi.body(context).only(StreamJson.FIELDS));
        Future<Answer> done = partitions
                .ask(new StreamCommand.UpdateStream(stream, configuration), UpdateStreamStatus.class)
                .map(status -> {
                    check(status, stream);
                    return Answer.ok(StreamJson.of(stream, configuration));
                });
        return changes(context, "updateStream", stream, done);
    }

    private Future<Answer> seal(RoutingContext context) {
        StreamName stream = AdminApi.stream(context);
        String state = AdminApi.body(context).only(Set.of(STATE)).text(STATE);
        if (!state.equals(SEALED)) {
            throw ProblemException.badRequest(STATE + " must be " + SEALED + ", got \"" + state + "\"");
        }
        Future<Answer> done = partitions
                .ask(new StreamCommand.SealStream(stream), UpdateStreamStatus.class)
                .map(status -> {
                    check(status, stream);
                    return Answer.ok(new JsonObject().put(STATE, SEALED));
                });
        return changes(context, "sealStream", stream, done);
    }

    private Future<Answer> delete(RoutingContext context) {
        StreamName stream = AdminApi.stream(context);
        Future<Answer> done = partitions
                .ask(new StreamCommand.DeleteStream(stream), StreamReply.DeleteStreamStatus.class)
                .map(status -> switch (status) {
                    case SUCCESS -> Answer.nothing();
                    case STREAM_NOT_FOUND -> throw missing(stream);
                    case STREAM_NOT_SEALED ->
                        throw new ProblemException(412, "stream " + stream + " is not sealed; seal it first");
                    case FAILURE -> throw new ProblemException(500, "failed to delete stream " + stream);
                });
        return changes(context, "deleteStream", stream, done);
    }

    private static Future<Answer> changes(
            RoutingContext context, String procedure, StreamName stream, Future<Answer> change) {
        return Login.changes(context, procedure, Resource.stream(stream.scope(), stream.stream()), change);
    }

    private Future<Answer> scaling(StreamName stream) {
        return partitions
                .ask(new StreamCommand.GetScaling(stream), StreamReply.Scaling.class)
                .map(scaling -> Answer.ok(ScalingJson.of(scaling)));
    }

    private Future<Answer> scalingEvents(RoutingContext context) {
        long from = millis(context, "from");
        long to = millis(context, "to");
        if (from > to) {
            throw ProblemException.badField("from", "(" + from + ") must not be later than to (" + to + ")");
        }
        return partitions
                .ask(new StreamCommand.GetEpochs(AdminApi.stream(context), from, to), StreamReply.Epochs.class)
                .map(epochs -> Answer.ok(ScalingJson.events(epochs.epochs())));
    }

    private static long millis(RoutingContext context, String name) {
        String text = AdminApi.parameter(context, name);
        try {
            long millis = Long.parseLong(text);
            if (millis >= 0) {
                return millis;
            }
        } catch (NumberFormatException e) {
            // Rejected below.
        }
        throw ProblemException.badField(name, "must be a timestamp in epoch milliseconds, got \"" + text + "\"");
    }

    private Future<StreamReply.Configuration> configuration(StreamName stream) {
        return partitions.ask(new StreamCommand.GetStreamConfiguration(stream), StreamReply.Configuration.class);
    }

    /** Skips a stream that was deleted during the listing. */
    private static StreamReply.@Nullable Configuration goneMeanwhile(Throwable failure) {
        if (failure instanceof ProblemException problem && problem.status() == 404) {
            return null;
        }
        throw failure instanceof RuntimeException e ? e : new IllegalStateException(failure);
    }

    private static void check(UpdateStreamStatus status, StreamName stream) {
        switch (status) {
            case SUCCESS -> {}
            case STREAM_NOT_FOUND -> throw missing(stream);
            case SCOPE_NOT_FOUND -> throw ScopeRoutes.missing(stream.scope());
            case STREAM_SEALED -> throw new ProblemException(409, "stream " + stream + " is sealed");
            case FAILURE -> throw new ProblemException(500, "failed to update stream " + stream);
        }
    }

    private static ProblemException missing(StreamName stream) {
        return new ProblemException(404, "stream " + stream + " does not exist");
    }
}
