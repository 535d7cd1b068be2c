/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.codecs.record.KeySelection;
import io.headrace.formats.ProblemException;
import io.headrace.security.AccessService;
import io.headrace.security.Action;
import io.headrace.security.Operation;
import io.headrace.verticles.quota.OwnerMonitor;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Registers HTTP routes, each with its {@link Operation}. The target comes from the path parameters {@code :scope},
 * {@code :stream}, {@code :group}, {@code :table} and {@code :user}, so authorization and the handler see the same
 * names. Handlers pass resources that the path does not name to {@link HttpAuthHandler#require}.
 *
 * <p>A request is authorized before the filters run and before its body is read. A request that matches no route is
 * treated as {@link Operation#ADMINISTER}. Confined to the HTTP server's event loop.
 */
public final class ApiRouter implements Handler<HttpServerRequest> {
    private final Router router;
    private final HttpAuthHandler auth;
    private final RequestAdmission admission;
    private final OwnerMonitor owners;
    private final List<Supplier<Future<?>>> shutdownHooks = new ArrayList<>();
    private final SortedMap<String, SortedSet<String>> methodsByPath = new TreeMap<>();

    /** Negative orders precede all other routes, including the authentication handler. */
    private int nextMatcherOrder = Integer.MIN_VALUE;

    /** Creates a router that serves no browser sessions. */
    public ApiRouter(Router router, Vertx vertx, AccessService access) {
        this(
                router,
                vertx,
                new GatewaySecurity(vertx, access, LogoutStore.UNAVAILABLE, new OwnerMonitor(access.audit())));
    }

    /** @param router contains only the handlers that must run before authentication */
    public ApiRouter(Router router, Vertx vertx, GatewaySecurity security) {
        this.router = router;
        this.admission = new RequestAdmission(vertx, security.input);
        this.auth = HttpAuthHandler.mount(router, vertx, security, admission);
        this.owners = security.owners;
    }

    /** Returns the node's monitor, with which routes register their budgets. */
    public OwnerMonitor owners() {
        return owners;
    }

    /** Adds a task that must complete before the server closes its connections. */
    public void onShutdown(Supplier<Future<?>> hook) {
        shutdownHooks.add(hook);
    }

    /** Runs the tasks added with {@link #onShutdown}. Must be called on the router's event loop. */
    public Future<?> shutDown() {
        return Future.join(shutdownHooks.stream().<Future<?>>map(Supplier::get).toList());
    }

    public RequestAdmission admission() {
        return admission;
    }

    public HttpAuthHandler auth() {
        return auth;
    }

    /** Adds a {@code GET} route; see {@link #route}. */
    public Route get(String path, Operation operation) {
        return route(HttpMethod.GET, path, operation);
    }

    /** Adds a {@code POST} route; see {@link #route}. */
    public Route post(String path, Operation operation) {
        return route(HttpMethod.POST, path, operation);
    }

    /** Adds a {@code PUT} route; see {@link #route}. */
    public Route put(String path, Operation operation) {
        return route(HttpMethod.PUT, path, operation);
    }

    /** Adds a {@code DELETE} route; see {@link #route}. */
    public Route delete(String path, Operation operation) {
        return route(HttpMethod.DELETE, path, operation);
    }

    /**
     * Adds a route whose handlers run only if the caller may perform the operation. Under {@code /v1}, it accepts only
     * the query parameters in the OpenAPI specification.
     *
     * @throws IllegalArgumentException if the path lacks a parameter that the operation's permissions depend on
     */
    public Route route(HttpMethod method, String path, Operation operation) {
        return route(method, path, operation, KeySelection.ALL);
    }

    /**
     * Adds a route that also admits tickets for only some keys. Its handler must pass every key that it reads or writes to
     * {@link HttpAuthHandler#requireKeys}.
     */
    public Route keyed(HttpMethod method, String path, Operation operation) {
        return route(method, path, operation, KeySelection.NONE);
    }

    private Route route(HttpMethod method, String path, Operation operation, KeySelection keys) {
        checkParameters(method, path, operation);
        methodsByPath.computeIfAbsent(path, added -> new TreeSet<>()).add(method.name());
        if (auth.isEnabled()) {
            router.route(method, path)
                    .order(nextMatcherOrder++)
                    .handler(context -> HttpAuthHandler.onRouteMatched(
                            context, actionOf(context, operation).withKeys(keys)));
        }
        Route route = router.route(method, path)
                .handler(context -> HttpAuthHandler.onRouteEntered(
                        context, actionOf(context, operation).withKeys(keys)));
        if (!operation.isPublic()) {
            route.handler(context -> admission.awaitTurn(context, !keys.equals(KeySelection.ALL)));
        }
        return path.startsWith("/v1/") ? route.handler(new QueryValidator(method, path)) : route;
    }

    /** Adds a handler that rejects authorized requests or passes them on to the routes that are added later. */
    public void filter(String path, Handler<RoutingContext> filter) {
        router.route(path).handler(filter);
    }

    /** Sets the handler for requests that the router rejects with a status. */
    public void errorHandler(int status, Handler<RoutingContext> handler) {
        router.errorHandler(status, handler);
    }

    void failureHandler(String path, Handler<RoutingContext> handler) {
        router.route(path).failureHandler(handler);
    }

    /** Responds with 405 to unsupported methods on the paths with a prefix that have been registered so far. */
    void rejectUnsupportedMethods(String prefix) {
        methodsByPath.forEach((path, methods) -> {
            if (path.startsWith(prefix)) {
                String allowed = String.join(", ", methods);
                filter(path, context -> {
                    context.response().putHeader("Allow", allowed);
                    throw new ProblemException(
                            405,
                            "method " + context.request().method() + " is not allowed on this path; use " + allowed);
                });
            }
        });
    }

    @Override
    public void handle(HttpServerRequest request) {
        router.handle(request);
    }

    /** Only a {@code POST} that creates or administers its target may name it in the body instead. */
    private static void checkParameters(HttpMethod method, String path, Operation operation) {
        List<String> required = switch (operation.target()) {
            case SERVER, ACCOUNT, SUBJECT -> List.of();
            case SCOPE -> List.of(":scope");
            case STREAM, GROUP, TABLE -> List.of(":scope", ":" + nameParameter(operation));
        };
        boolean isNamedInBody = method.equals(HttpMethod.POST) && operation.isAuthorizedByParent();
        if (!isNamedInBody && !List.of(path.split("/", -1)).containsAll(required)) {
            throw new IllegalArgumentException(
                    "path " + path + " must have the parameters " + required + " for " + operation);
        }
    }

    private static Action actionOf(RoutingContext context, Operation operation) {
        Map<String, String> parameters = context.pathParams();
        return operation.on(
                parameters.getOrDefault("scope", ""), parameters.getOrDefault(nameParameter(operation), ""));
    }

    private static String nameParameter(Operation operation) {
        return switch (operation.target()) {
            case SERVER, SUBJECT, SCOPE -> "";
            case ACCOUNT -> "user";
            case STREAM -> "stream";
            case GROUP -> "group";
            case TABLE -> "table";
        };
    }
}
