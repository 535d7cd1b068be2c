/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.verticles.host.Partitions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.util.Collection;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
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

    private final StreamPartitions partitions;

    private AdminApi(StreamPartitions partitions) {
        this.partitions = partitions;
    }

    /** Registers the routes under {@code /v1}. */
    public static void mount(Router router, Vertx vertx, Partitions<StreamCommand, StreamReply> streams, Login login) {
        new AdminApi(new StreamPartitions(vertx, streams)).mount(router, login);
    }

    private void mount(Router router, Login login) {
        router.route("/v1/*").failureHandler(AdminApi::failed);
        router.route("/v1/*").handler(AdminApi::checkType);
        router.route("/v1/*").handler(BodyHandler.create(false).setBodyLimit(MAX_BODY_BYTES));
        NameLists lists = new NameLists(partitions, StreamCommand.MAX_PAGE);
        new ScopeRoutes(partitions, lists).mount(this, router);
        new StreamRoutes(partitions, lists).mount(this, router);
        new SearchRoutes(partitions).mount(this, router);
        new TransactionRoutes(partitions).mount(this, router);
        new LoginRoutes(login).mount(this, router);
        new AccountRoutes().mount(this, router);
        refuseOtherMethods(router);
    }

    /** Responds with 405 to unsupported methods on all paths registered so far, including those of other classes. */
    private static void refuseOtherMethods(Router router) {
        SortedMap<String, SortedSet<String>> methods = new TreeMap<>();
        for (Route route : router.getRoutes()) {
            Set<HttpMethod> known = route.methods();
            String path = route.getPath();
            if (known != null && path != null && path.startsWith("/v1/")) {
                known.forEach(method ->
                        methods.computeIfAbsent(path, p -> new TreeSet<>()).add(method.name()));
            }
        }
        methods.forEach((path, known) -> router.route(path).handler(context -> {
            String allowed = String.join(", ", known);
            context.response().putHeader("Allow", allowed);
            throw new ProblemException(
                    405, "method " + context.request().method() + " is not allowed on this path; use " + allowed);
        }));
    }

    /**
     * Rejects non-JSON content types. The form content type is also accepted because {@code curl} sends it by default.
     */
    private static void checkType(RoutingContext context) {
        String type = context.request().getHeader("Content-Type");
        if (type != null
                && !type.startsWith("application/json")
                && !type.startsWith("application/x-www-form-urlencoded")) {
            throw new ProblemException(415, "Content-Type must be application/json, got " + type);
        }
        context.next();
    }

    /**
     * An HTTP response.
     *
     * @param json the body, or an empty string if there is none
     */
    record Answer(int status, String json) {
        static Answer ok(JsonObject body) {
            return new Answer(200, body.encodePrettily());
        }

        static Answer ok(JsonArray body) {
            return new Answer(200, body.encodePrettily());
        }

        static Answer created(JsonObject body) {
            return new Answer(201, body.encodePrettily());
        }

        static Answer nothing() {
            return new Answer(204, "");
        }
    }

    /** Registers a route with an asynchronous handler. */
    void route(Router router, HttpMethod method, String path, Function<RoutingContext, Future<Answer>> handler) {
        router.route(method, path).handler(context -> handler.apply(context)
                .onSuccess(answer -> end(context, answer))
                .onFailure(context::fail));
    }

    private static void end(RoutingContext context, Answer answer) {
        if (context.response().ended() || context.response().closed()) {
            return;
        }
        if (answer.status == 204) {
            context.response().setStatusCode(204).end();
        } else {
            HttpAnswers.json(context.request(), answer.status, answer.json);
        }
    }

    private static void failed(RoutingContext context) {
        if (context.response().ended() || context.response().closed()) {
            return;
        }
        if (context.failure() instanceof ProblemException problem) {
            HttpAnswers.problem(context.request(), problem.status(), String.valueOf(problem.getMessage()));
        } else if (context.statusCode() == 413) {
            HttpAnswers.problem(context.request(), 413, "request body must be at most " + MAX_BODY_BYTES + " bytes");
        } else {
            LOG.error("{} {}", context.request().method(), context.request().path(), context.failure());
            HttpAnswers.problem(context.request(), 500, "internal error");
        }
    }

    static Body body(RoutingContext context) {
        return Body.parse(context.body().asString());
    }

    static String scope(RoutingContext context) {
        return context.pathParam("scope");
    }

    static StreamName stream(RoutingContext context) {
        return new StreamName(scope(context), context.pathParam("stream"));
    }

    /** Returns a query parameter, or an empty string if it is absent. */
    static String parameter(RoutingContext context, String name) {
        return Query.parameter(context, name, "");
    }

    static String token(RoutingContext context) {
        return parameter(context, "continuationToken");
    }

    /** Creates a response with a page of name-only objects. */
    static Answer page(String list, String field, NameLists.Page page) {
        return Answer.ok(page(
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
