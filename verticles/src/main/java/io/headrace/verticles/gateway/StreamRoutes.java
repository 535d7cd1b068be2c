/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.codecs.name.NameRange;
import io.headrace.codecs.name.Names;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.security.Action;
import io.headrace.security.Operation;
import io.headrace.verticles.gateway.AdminApi.ApiResponse;
import io.headrace.verticles.gateway.NamePaginator.Page;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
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
    private static final int MAX_PAGE_CHARACTERS = 256 << 10;

    /** Number of concurrent stream lookups. In a cluster, each round waits for the log. */
    private static final int LOOKUP_BATCH_SIZE = 100;

    private final GatewayCommandSender partitions;
    private final NamePaginator paginator;

    StreamRoutes(GatewayCommandSender partitions, NamePaginator paginator) {
        this.partitions = partitions;
        this.paginator = paginator;
    }

    void mount(AdminApi api, ApiRouter router) {
        api.route(router, HttpMethod.GET, STREAMS, Operation.READ_SCOPE, this::list);
        api.route(router, HttpMethod.POST, STREAMS, Operation.CREATE_STREAM, this::create);
        api.route(router, HttpMethod.GET, STREAM, Operation.READ_STREAM, this::get);
        api.route(router, HttpMethod.PUT, STREAM, Operation.UPDATE_STREAM, this::update);
        api.route(router, HttpMethod.DELETE, STREAM, Operation.DELETE_STREAM, this::delete);
        api.route(router, HttpMethod.PUT, STREAM + "/state", Operation.SEAL_STREAM, this::seal);
        api.route(
                router,
                HttpMethod.GET,
                STREAM + "/scaling",
                Operation.READ_STREAM,
                context -> scaling(AdminApi.stream(context)));
        api.route(router, HttpMethod.GET, STREAM + "/scaling-events", Operation.READ_STREAM, this::scalingEvents);
    }

    private Future<ApiResponse> list(RoutingContext context) {
        String scope = AdminApi.scope(context);
        NamePaginator visible = paginator.visibleTo(HttpAuthHandler.principalOf(context));
        boolean all = "true".equals(AdminApi.parameter(context, "showInternalStreams"));
        String prefix = AdminApi.parameter(context, "prefix");
        NameRange range = all ? new NameRange(prefix, true) : NameRange.of(prefix);
        Function<String, Future<Page>> names = switch (AdminApi.parameter(context, "filter_type")) {
            case "" -> token -> visible.streams(range, scope, token);
            case "showInternalStreams" -> {
                if (!prefix.isEmpty() && !prefix.startsWith("_")) {
                    throw ProblemException.badField(
                            "prefix",
                            "must start with an underscore to match internal streams, got \"" + prefix + "\"");
                }
                yield token -> visible.streams(NameRange.of(prefix.isEmpty() ? "_" : prefix), scope, token);
            }
            case "tag" -> {
                String tag = AdminApi.parameter(context, "filter_value");
                yield token -> visible.streamsWithTag(tag, range, scope, token);
            }
            default ->
                throw ProblemException.badRequest("filter_type must be tag or showInternalStreams, got \""
                        + AdminApi.parameter(context, "filter_type") + "\"");
        };
        boolean withDetails = wantsDetails(context);
        return list(
                name -> describeListed(new StreamName(scope, name), withDetails),
                names,
                AdminApi.continuationToken(context));
    }

    private Future<ApiResponse> list(
            Function<String, Future<JsonObject>> describe, Function<String, Future<Page>> names, String token) {
        return names.apply(token)
                .compose(page -> fillPage(describe, page, 0, new ArrayList<>(), 0))
                // Skip to the next page if all streams on this one were deleted concurrently.
                .compose(page -> page.streams().isEmpty() && !page.token().isEmpty()
                        ? list(describe, names, page.token())
                        : Future.succeededFuture(
                                ApiResponse.ok(AdminApi.page("streams", page.streams(), page.token()))));
    }

    /** @param token the continuation token; see {@link Page} */
    private record StreamPage(List<JsonObject> streams, String token) {}

    /**
     * Fills a page in batches until it reaches the size limit or contains all streams.
     *
     * @param from the index of the next name to add
     * @param characters the current page size
     */
    private Future<StreamPage> fillPage(
            Function<String, Future<JsonObject>> describe,
            Page page,
            int from,
            List<JsonObject> streams,
            long characters) {
        List<String> names = page.names();
        if (from == names.size() || characters >= MAX_PAGE_CHARACTERS) {
            return Future.succeededFuture(
                    new StreamPage(streams, from == names.size() ? page.token() : names.get(from - 1)));
        }
        int to = Math.min(from + LOOKUP_BATCH_SIZE, names.size());
        List<Future<@Nullable JsonObject>> lookups = names.subList(from, to).stream()
                .map(name -> describe.apply(name).otherwise(StreamRoutes::ignoreNotFound))
                .toList();
        return Future.all(lookups).compose(all -> {
            long length = characters;
            int done = from;
            for (@Nullable JsonObject found : all.<@Nullable JsonObject>list()) {
                if (length >= MAX_PAGE_CHARACTERS) {
                    break;
                }
                done++;
                if (found != null) {
                    streams.add(found);
                    length += found.encode().length();
                }
            }
            return fillPage(describe, page, done, streams, length);
        });
    }

    /** Looking up a mark stream would create it, so it is listed with its initial configuration and without an ID. */
    private Future<JsonObject> describeListed(StreamName stream, boolean withDetails) {
        return stream.isMark()
                ? Future.succeededFuture(
                        StreamJson.of(stream, StreamConfiguration.of(ScalingPolicy.fixed(1)), withDetails))
                : configuration(stream).map(found -> StreamJson.of(found, withDetails));
    }

    private Future<ApiResponse> create(RoutingContext context) {
        JsonBody body = AdminApi.body(context).allowOnly(StreamJson.FIELDS);
        StreamName stream = new StreamName(AdminApi.scope(context), body.text("streamName"));
        Action action = Action.createStream(stream.scope(), stream.stream());
        HttpAuthHandler.require(context, action);
        StreamConfiguration configuration = StreamJson.read(body);
        boolean withDetails = wantsDetails(context);
        Future<ApiResponse> done = partitions
                .checkQuota(context, stream)
                .compose(allowed -> partitions.submit(
                        new StreamCommand.CreateStream(stream, configuration), StreamReply.CreateStreamStatus.class))
                .compose(status -> switch (status) {
                    case SUCCESS ->
                        describeChanged(stream, configuration, withDetails).map(ApiResponse::created);
                    case STREAM_EXISTS -> throw new ProblemException(409, "stream " + stream + " already exists");
                    case SCOPE_NOT_FOUND -> throw ScopeRoutes.notFound(stream.scope());
                    case INVALID_STREAM_NAME ->
                        throw ProblemException.badRequest("invalid stream name \"" + stream.stream() + "\": "
                                + Names.describeRule(Names.MAX_USER_NAME));
                    case FAILURE -> throw new ProblemException(500, "failed to create stream " + stream);
                });
        return HttpAuthHandler.auditChange(context, action, done);
    }

    private Future<ApiResponse> get(RoutingContext context) {
        boolean withDetails = wantsDetails(context);
        return configuration(AdminApi.stream(context)).map(found -> ApiResponse.ok(StreamJson.of(found, withDetails)));
    }

    /** Pravega's model classes reject unknown fields, so a request must ask for them. */
    private static boolean wantsDetails(RoutingContext context) {
        String text = QueryParameters.get(context, "details", "false");
        if (!text.equals("true") && !text.equals("false")) {
            throw ProblemException.badField("details", "must be true or false, got \"" + text + "\"");
        }
        return text.equals("true");
    }

    /** Describes a stream after a successful change, which a failure to fetch its ID must not turn into an error. */
    private Future<JsonObject> describeChanged(
            StreamName stream, StreamConfiguration configuration, boolean withDetails) {
        return configuration(stream)
                .map(found -> StreamJson.of(found, withDetails))
                .otherwise(failure -> StreamJson.of(stream, configuration, withDetails));
    }

    private Future<ApiResponse> update(RoutingContext context) {
        StreamName stream = AdminApi.stream(context);
        JsonBody body = AdminApi.body(context).allowOnly(StreamJson.FIELDS);
        StreamConfiguration requested = StreamJson.read(body);
        boolean withDetails = wantsDetails(context);
        Future<ApiResponse> done = configuration(stream).compose(current -> {
            StreamConfiguration configuration = current.configuration().updatedTo(requested);
            if (body.has(StreamJson.FORMAT) && configuration.storesRecords() != requested.storesRecords()) {
                throw new ProblemException(
                        409,
                        "the format of stream " + stream + " cannot be changed to " + body.text(StreamJson.FORMAT)
                                + "; create a new stream instead");
            }
            return partitions
                    .submit(new StreamCommand.UpdateStream(stream, configuration), UpdateStreamStatus.class)
                    .map(status -> {
                        checkStatus(status, stream);
                        return ApiResponse.ok(StreamJson.of(
                                new StreamReply.Configuration(stream, configuration, current.identity()), withDetails));
                    });
        });
        return HttpAuthHandler.auditChange(context, done);
    }

    private Future<ApiResponse> seal(RoutingContext context) {
        StreamName stream = AdminApi.stream(context);
        String state = AdminApi.body(context).allowOnly(Set.of(STATE)).text(STATE);
        if (!state.equals(SEALED)) {
            throw ProblemException.badRequest(STATE + " must be " + SEALED + ", got \"" + state + "\"");
        }
        Future<ApiResponse> done = partitions
                .submit(new StreamCommand.SealStream(stream), UpdateStreamStatus.class)
                .map(status -> {
                    checkStatus(status, stream);
                    return ApiResponse.ok(new JsonObject().put(STATE, SEALED));
                });
        return HttpAuthHandler.auditChange(context, done);
    }

    private Future<ApiResponse> delete(RoutingContext context) {
        StreamName stream = AdminApi.stream(context);
        Future<ApiResponse> done = partitions
                .submit(new StreamCommand.DeleteStream(stream), StreamReply.DeleteStreamStatus.class)
                .map(status -> switch (status) {
                    case SUCCESS -> ApiResponse.noContent();
                    case STREAM_NOT_FOUND -> throw notFound(stream);
                    case STREAM_NOT_SEALED ->
                        throw new ProblemException(412, "stream " + stream + " is not sealed; seal it first");
                    case FAILURE -> throw new ProblemException(500, "failed to delete stream " + stream);
                });
        return HttpAuthHandler.auditChange(context, done);
    }

    private Future<ApiResponse> scaling(StreamName stream) {
        return partitions
                .submit(new StreamCommand.GetScaling(stream), StreamReply.Scaling.class)
                .map(scaling -> ApiResponse.ok(ScalingJson.of(scaling)));
    }

    private Future<ApiResponse> scalingEvents(RoutingContext context) {
        long from = parseTimestamp(context, "from");
        long to = parseTimestamp(context, "to");
        if (from > to) {
            throw ProblemException.badField("from", "(" + from + ") must not be later than to (" + to + ")");
        }
        return partitions
                .submit(new StreamCommand.GetEpochs(AdminApi.stream(context), from, to), StreamReply.Epochs.class)
                .map(epochs -> ApiResponse.ok(ScalingJson.events(epochs.epochs())));
    }

    private static long parseTimestamp(RoutingContext context, String name) {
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
        return partitions.submit(new StreamCommand.GetStreamConfiguration(stream), StreamReply.Configuration.class);
    }

    /** Skips a stream that was deleted during the listing. */
    private static @Nullable JsonObject ignoreNotFound(Throwable failure) {
        if (failure instanceof ProblemException problem && problem.status() == 404) {
            return null;
        }
        throw failure instanceof RuntimeException e ? e : new IllegalStateException(failure);
    }

    private static void checkStatus(UpdateStreamStatus status, StreamName stream) {
        switch (status) {
            case SUCCESS -> {}
            case STREAM_NOT_FOUND -> throw notFound(stream);
            case SCOPE_NOT_FOUND -> throw ScopeRoutes.notFound(stream.scope());
            case STREAM_SEALED -> throw new ProblemException(409, "stream " + stream + " is sealed");
            case FAILURE -> throw new ProblemException(500, "failed to update stream " + stream);
        }
    }

    private static ProblemException notFound(StreamName stream) {
        return new ProblemException(404, "stream " + stream + " does not exist");
    }
}
