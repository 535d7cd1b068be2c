/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.formats.JsonBody;
import io.headrace.security.AccessService;
import io.headrace.security.Operation;
import io.headrace.security.Principal;
import io.headrace.verticles.gateway.AdminApi.ApiResponse;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.Set;

/** HTTP routes for browser login and logout, and for querying the current principal. */
final class LoginRoutes {
    static final String LOGIN = "/v1/login";

    private final HttpAuthHandler auth;

    LoginRoutes(HttpAuthHandler auth) {
        this.auth = auth;
    }

    void mount(AdminApi api, ApiRouter router) {
        api.route(
                router,
                HttpMethod.GET,
                LOGIN,
                Operation.CONNECT,
                context -> auth.identify(context).map(principal -> describePrincipal(context, principal)));
        api.route(router, HttpMethod.POST, LOGIN, Operation.CONNECT, this::logIn);
        api.route(router, HttpMethod.DELETE, LOGIN, Operation.CONNECT, this::logOut);
    }

    @SuppressWarnings("ReferenceEquality")
    private ApiResponse describePrincipal(RoutingContext context, Principal principal) {

        return ApiResponse.ok(new JsonObject()
                .put("principal", principal.id())
                .put("isAsked", HttpAuthHandler.access(context) != AccessService.OPEN)
                .put("seesServer", auth.isAllowed(principal, Operation.MONITOR.onServer()))
                .put("administers", auth.isAllowed(principal, Operation.ADMINISTER.onServer()))
                .put("changesAccounts", auth.isAllowed(principal, Operation.CHANGE_PERMISSIONS.onServer())));
    }

    private Future<ApiResponse> logIn(RoutingContext context) {
        JsonBody body = AdminApi.body(context).allowOnly(Set.of("user", "password"));
        return auth.startSession(context, body.text("user"), body.text("password"))
                .map(principal -> describePrincipal(context, principal));
    }

    private Future<ApiResponse> logOut(RoutingContext context) {
        return auth.endSession(context).map(ApiResponse.noContent());
    }
}
