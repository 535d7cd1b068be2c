/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.security.Access;
import io.headrace.security.Level;
import io.headrace.security.Permission;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import io.headrace.verticles.gateway.AdminApi.Answer;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.Set;

/** HTTP routes for browser login and logout, and for querying the current principal. */
final class LoginRoutes {
    private static final String LOGIN = "/v1/login";

    private final Login login;

    LoginRoutes(Login login) {
        this.login = login;
    }

    void mount(AdminApi api, Router router) {
        api.route(
                router, HttpMethod.GET, LOGIN, context -> login.who(context).map(principal -> who(context, principal)));
        api.route(router, HttpMethod.POST, LOGIN, this::begin);
        api.route(router, HttpMethod.DELETE, LOGIN, this::end);
    }

    private static Answer who(RoutingContext context, Principal principal) {
        Level level = principal.levelOf(Resource.ROOT);
        return Answer.ok(new JsonObject()
                .put("principal", principal.id())
                .put("isAsked", Login.access(context) != Access.OPEN)
                .put("seesServer", level.allows(Level.READ))
                .put("administers", level.allows(Level.READ_UPDATE))
                .put("changesAccounts", Permission.update(Resource.ACCOUNTS).isOf(principal)));
    }

    private Future<Answer> begin(RoutingContext context) {
        Body body = AdminApi.body(context).only(Set.of("user", "password"));
        return login.begin(context, body.text("user"), body.text("password")).map(principal -> who(context, principal));
    }

    private Future<Answer> end(RoutingContext context) {
        login.end(context);
        return Future.succeededFuture(Answer.nothing());
    }
}
