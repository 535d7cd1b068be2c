/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.security.AccessService;
import io.headrace.security.AccountEditor;
import io.headrace.security.Action;
import io.headrace.security.Level;
import io.headrace.security.LoginFailedException;
import io.headrace.security.Operation;
import io.headrace.security.SecurityStore;
import io.headrace.verticles.gateway.AdminApi.ApiResponse;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * HTTP routes for account management, equivalent to {@code headrace user}. Passwords are accepted only in request
 * bodies and are never exposed.
 */
final class AccountRoutes {
    private static final Logger LOG = LoggerFactory.getLogger(AccountRoutes.class);
    private static final String ACCOUNTS = "/v1/accounts";
    private static final String ACCOUNT = ACCOUNTS + "/:user";
    private static final String PERMISSIONS = ACCOUNT + "/permissions";
    private static final String USER = "user";
    private static final String PASSWORD = "password";
    private static final String RESOURCE = "resource";
    private static final String LEVEL = "level";
    private static final String LIMITS = "limits";

    void mount(AdminApi api, ApiRouter router) {
        api.route(router, HttpMethod.GET, ACCOUNTS, Operation.LIST_USERS, AccountRoutes::list);
        api.route(router, HttpMethod.POST, ACCOUNTS, Operation.ADD_USER, AccountRoutes::add);
        api.route(router, HttpMethod.DELETE, ACCOUNT, Operation.REMOVE_USER, AccountRoutes::remove);
        api.route(
                router,
                HttpMethod.PUT,
                ACCOUNT + "/password",
                Operation.CHANGE_PASSWORD,
                AccountRoutes::changePassword);
        api.route(router, HttpMethod.PUT, PERMISSIONS, Operation.CHANGE_PERMISSIONS, AccountRoutes::grant);
        api.route(router, HttpMethod.DELETE, PERMISSIONS, Operation.CHANGE_PERMISSIONS, AccountRoutes::revoke);
        api.route(router, HttpMethod.PUT, ACCOUNT + "/quota", Operation.CHANGE_QUOTA, AccountRoutes::setQuota);
        api.route(router, HttpMethod.POST, "/v1/signing-keys", Operation.ROTATE_SIGNING_KEY, AccountRoutes::rotateKey);
    }

    private static Future<ApiResponse> list(RoutingContext context) {
        AccessService access = HttpAuthHandler.access(context);
        JsonArray accounts = new JsonArray();
        access.accounts()
                .forEach((user, grants) ->
                        accounts.add(new JsonObject().put(USER, user).put("permissions", new JsonArray(grants))));
        return Future.succeededFuture(ApiResponse.ok(new JsonObject()
                .put("accounts", accounts)
                .put("quotas", new JsonObject(new TreeMap<String, Object>(access.quotas())))
                .put("file", access.accountsFile())));
    }

    private static Future<ApiResponse> add(RoutingContext context) {
        JsonBody body = AdminApi.body(context).allowOnly(Set.of(USER, PASSWORD));
        String user = body.text(USER);
        String password = body.text(PASSWORD);
        return change(context, user, accounts -> accounts.add(user, password))
                .map(done ->
                        ApiResponse.created(new JsonObject().put(USER, user).put("permissions", new JsonArray())));
    }

    private static Future<ApiResponse> remove(RoutingContext context) {
        String user = user(context);
        return change(context, user, accounts -> accounts.remove(user));
    }

    private static Future<ApiResponse> changePassword(RoutingContext context) {
        String user = user(context);
        String password = AdminApi.body(context).allowOnly(Set.of(PASSWORD)).text(PASSWORD);
        return change(context, user, accounts -> accounts.changePassword(user, password));
    }

    private static Future<ApiResponse> grant(RoutingContext context) {
        String user = user(context);
        JsonBody body = AdminApi.body(context).allowOnly(Set.of(RESOURCE, LEVEL));
        String resource = body.text(RESOURCE);
        Level level = body.enumValue(LEVEL, Level.class);
        return change(context, user, accounts -> accounts.grant(user, resource, level));
    }

    private static Future<ApiResponse> revoke(RoutingContext context) {
        String user = user(context);
        String resource = AdminApi.parameter(context, RESOURCE);
        return change(context, user, accounts -> accounts.revoke(user, resource));
    }

    private static Future<ApiResponse> setQuota(RoutingContext context) {
        String user = user(context);
        String limits = AdminApi.body(context).allowOnly(Set.of(LIMITS)).text(LIMITS);
        return change(context, user, accounts -> accounts.setQuota(user, limits));
    }

    private static Future<ApiResponse> rotateKey(RoutingContext context) {
        return change(context, "", AccountEditor::rotateSigningKey);
    }

    private static String user(RoutingContext context) {
        return context.pathParam(USER);
    }

    private static Future<ApiResponse> change(RoutingContext context, String user, AccountEditor.Change change) {
        Context loop = context.vertx().getOrCreateContext();
        Promise<ApiResponse> done = Promise.promise();
        var unused = HttpAuthHandler.access(context)
                .changeAccounts(change)
                .whenComplete((nothing, failure) -> loop.runOnContext(next -> {
                    if (failure == null) {
                        done.complete(ApiResponse.noContent());
                    } else {
                        done.fail(toProblem(failure));
                    }
                }));
        Action action = HttpAuthHandler.actionOf(context).operation().on("", user);
        return HttpAuthHandler.auditChange(context, action, done.future());
    }

    private static ProblemException toProblem(Throwable cause) {
        String message = String.valueOf(cause.getMessage());
        if (cause instanceof IllegalArgumentException) {
            return ProblemException.badRequest(message);
        } else if (cause instanceof SecurityStore.UnavailableException) {
            return new ProblemException(503, message);
        } else if (cause instanceof LoginFailedException) {
            return new ProblemException(503, "account updates share the queue of logins: " + message);
        }
        LOG.error("Failed to update the accounts", cause);
        return new ProblemException(500, "failed to update the accounts; see the server log for details");
    }
}
