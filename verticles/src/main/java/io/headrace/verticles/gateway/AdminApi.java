/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.security.Operation;
import io.headrace.verticles.host.PartitionRouter;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.util.Collection;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP admin API, a superset of Pravega's REST API. Errors are returned as problem details (RFC 9457).
 *
 * <p>Lists are paginated. A response contains a {@code continuationToken} if and only if more names remain; pass it as
 * the query parameter of the same name to fetch the next page.
 */
public final class AdminApi {
    private static final Logger LOG = LoggerFactory.getLogger(AdminApi.class);
    private static final int MAX_BODY_BYTES = 64 << 10;

    private final GatewayCommandSender partitions;

    private AdminApi(GatewayCommandSender partitions) {
        this.partitions = partitions;
    }

    /** Registers the routes under {@code /v1}. */
    public static void mount(ApiRouter router, Vertx vertx, PartitionRouter<StreamCommand, StreamReply> streams) {
        new AdminApi(new GatewayCommandSender(vertx, streams)).mount(router, vertx);
    }

    private void mount(ApiRouter router, Vertx vertx) {
        router.failureHandler("/v1/*", AdminApi::handleFailure);
        router.filter("/v1/*", AdminApi::checkContentType);
        router.filter("/v1/*", BodyHandler.create(false).setBodyLimit(MAX_BODY_BYTES));
        NamePaginator lists = new NamePaginator(partitions, StreamCommand.MAX_PAGE_SIZE);
        new ScopeRoutes(partitions, lists).mount(this, router);
        new StreamRoutes(partitions, lists).mount(this, router);
        new SearchRoutes(partitions).mount(this, router);
        new TransactionRoutes(partitions).mount(this, router);
        new LoginRoutes(router.auth()).mount(this, router);
        new AccountRoutes().mount(this, router);
        TicketTargetMonitor targets = new TicketTargetMonitor(vertx.getOrCreateContext(), partitions);
        router.auth().enableTickets(targets);
        new TicketRoutes(partitions, targets, router.auth().logouts()).mount(this, router);
        router.rejectUnsupportedMethods("/v1/");
    }

    /**
     * Rejects non-JSON content types. The form content type is also accepted because {@code curl} sends it by default.
     */
    private static void checkContentType(RoutingContext context) {
        String type = context.request().getHeader("Content-Type");
        if (type != null
                && !type.startsWith("application/json")
                && !type.startsWith("application/x-www-form-urlencoded")) {
            throw new ProblemException(415, "Content-Type must be application/json, got " + type);
        }
        context.next();
    }

    /**
     * An HTTP response. The JSON is compact, because scripts written for Pravega match on its text.
     *
     * @param json the body, or an empty string if there is none
     */
    record ApiResponse(int status, String json) {
        static ApiResponse ok(JsonObject body) {
            return new ApiResponse(200, body.encode());
        }

        static ApiResponse ok(JsonArray body) {
            return new ApiResponse(200, body.encode());
        }

        static ApiResponse created(JsonObject body) {
            return new ApiResponse(201, body.encode());
        }

        static ApiResponse noContent() {
            return new ApiResponse(204, "");
        }
    }

    /** Registers a route with an asynchronous handler. */
    void route(
            ApiRouter router,
            HttpMethod method,
            String path,
            Operation operation,
            Function<RoutingContext, Future<ApiResponse>> handler) {
        router.route(method, path, operation)
                .handler(context -> handler.apply(context)
                        .onSuccess(response -> respond(context, response))
                        .onFailure(context::fail));
    }

    private static void respond(RoutingContext context, ApiResponse response) {
        if (context.response().ended() || context.response().closed()) {
            RequestAdmission.endTurn(context);
            return;
        }
        if (response.status == 204) {
            context.response().setStatusCode(204).end();
        } else {
            HttpResponses.json(context.request(), response.status, response.json);
        }
    }

    private static void handleFailure(RoutingContext context) {
        if (context.response().ended() || context.response().closed()) {
            RequestAdmission.endTurn(context);
            return;
        }
        if (context.failure() instanceof ProblemException problem) {
            HttpResponses.problem(context.request(), problem.status(), String.valueOf(problem.getMessage()));
        } else if (context.statusCode() == 413) {
            HttpResponses.problem(context.request(), 413, "request body must be at most " + MAX_BODY_BYTES + " bytes");
        } else {
            LOG.error("{} {}", context.request().method(), context.request().path(), context.failure());
            HttpResponses.problem(context.request(), 500, "internal error");
        }
    }

    static JsonBody body(RoutingContext context) {
        return JsonBody.parse(context.body().asString());
    }

    static String scope(RoutingContext context) {
        return context.pathParam("scope");
    }

    static StreamName stream(RoutingContext context) {
        return new StreamName(scope(context), context.pathParam("stream"));
    }

    /** Returns a query parameter, or an empty string if it is absent. */
    static String parameter(RoutingContext context, String name) {
        return QueryParameters.get(context, name, "");
    }

    static String continuationToken(RoutingContext context) {
        return parameter(context, "continuationToken");
    }

    /** Creates a response with a page of name-only objects. */
    static ApiResponse page(String list, String field, NamePaginator.Page page) {
        return ApiResponse.ok(page(
                list,
                page.names().stream()
                        .map(name -> new JsonObject().put(field, name))
                        .toList(),
                page.token()));
    }

    static JsonObject page(String name, Collection<JsonObject> elements, String token) {
        JsonArray array = new JsonArray();
        elements.forEach(array::add);
        JsonObject page = new JsonObject().put(name, array);
        return token.isEmpty() ? page : page.put("continuationToken", token);
    }
}
