/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.formats.JsonBody;
import io.headrace.security.AccessService;
import io.headrace.security.Action;
import io.headrace.security.Operation;
import io.headrace.security.ReadTicket;
import io.headrace.security.Resource;
import io.headrace.verticles.gateway.AdminApi.ApiResponse;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Issues the read tickets that a backend passes to its web pages. */
final class TicketRoutes {
    private static final String LIFETIME = "lifetime";
    private static final long DEFAULT_LIFETIME_SECONDS = 300;
    private static final long MAX_LIFETIME_SECONDS = 3_600;

    private TicketRoutes() {}

    static void mount(AdminApi api, ApiRouter router) {
        api.route(
                router,
                HttpMethod.POST,
                "/v1/scopes/:scope/streams/:stream/tickets",
                Operation.ISSUE_TICKET,
                TicketRoutes::issue);
    }

    private static Future<ApiResponse> issue(RoutingContext context) {
        JsonBody body = AdminApi.body(context).allowOnly(Set.of(LIFETIME));
        long seconds = body.has(LIFETIME) ? body.number(LIFETIME, 1, MAX_LIFETIME_SECONDS) : DEFAULT_LIFETIME_SECONDS;
        Action action = HttpAuthHandler.actionOf(context);
        AccessService access = HttpAuthHandler.access(context);
        ReadTicket ticket = access.issueTicket(
                HttpAuthHandler.principalOf(context),
                Resource.ofSegments(action.scope(), action.name()),
                access.clock().millis() + TimeUnit.SECONDS.toMillis(seconds));
        return Future.succeededFuture(ApiResponse.created(
                new JsonObject().put("ticket", ticket.text()).put("expires", ticket.expiresMillis())));
    }
}
