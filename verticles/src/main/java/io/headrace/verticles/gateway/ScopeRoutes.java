/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.codecs.name.Names;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.formats.ProblemException;
import io.headrace.security.Operation;
import io.headrace.verticles.gateway.AdminApi.ApiResponse;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.Set;

/** HTTP routes that list, create, configure and delete scopes, and list their reader groups and tables. */
final class ScopeRoutes {
    private static final String NAME = "scopeName";

    private final GatewayCommandSender partitions;
    private final NamePaginator paginator;

    ScopeRoutes(GatewayCommandSender partitions, NamePaginator paginator) {
        this.partitions = partitions;
        this.paginator = paginator;
    }

    void mount(AdminApi api, ApiRouter router) {
        api.route(router, HttpMethod.GET, "/v1/scopes", Operation.LIST_SCOPES, this::list);
        api.route(router, HttpMethod.POST, "/v1/scopes", Operation.CREATE_SCOPE, this::create);
        api.route(router, HttpMethod.GET, "/v1/scopes/:scope", Operation.READ_SCOPE, this::get);
        api.route(router, HttpMethod.DELETE, "/v1/scopes/:scope", Operation.DELETE_SCOPE, this::delete);
        api.route(router, HttpMethod.GET, "/v1/scopes/:scope/settings", Operation.READ_SCOPE, this::describe);
        api.route(router, HttpMethod.PUT, "/v1/scopes/:scope/settings", Operation.CONFIGURE_SCOPE, this::configure);
        api.route(router, HttpMethod.GET, "/v1/scopes/:scope/readergroups", Operation.READ_SCOPE, this::listGroups);
        api.route(router, HttpMethod.GET, "/v1/scopes/:scope/kvtables", Operation.READ_SCOPE, this::listTables);
    }

    private Future<ApiResponse> list(RoutingContext context) {
        return paginator
                .visibleTo(HttpAuthHandler.principalOf(context))
                .scopes(AdminApi.continuationToken(context))
                .map(page -> AdminApi.page("scopes", NAME, page));
    }

    private Future<ApiResponse> listGroups(RoutingContext context) {
        return paginator
                .visibleTo(HttpAuthHandler.principalOf(context))
                .groups(AdminApi.scope(context), AdminApi.continuationToken(context))
                .map(page -> AdminApi.page("readerGroups", "readerGroupName", page));
    }

    private Future<ApiResponse> listTables(RoutingContext context) {
        return paginator
                .visibleTo(HttpAuthHandler.principalOf(context))
                .tables(AdminApi.scope(context), AdminApi.continuationToken(context))
                .map(page -> AdminApi.page("keyValueTables", "keyValueTableName", page));
    }

    private Future<ApiResponse> create(RoutingContext context) {
        String scope = AdminApi.body(context).allowOnly(Set.of(NAME)).text(NAME);
        Future<ApiResponse> done = partitions
                .submit(new StreamCommand.CreateScope(scope), StreamReply.CreateScopeStatus.class)
                .map(status -> switch (status) {
                    case SUCCESS -> ApiResponse.created(json(scope));
                    case SCOPE_EXISTS -> throw new ProblemException(409, "scope " + scope + " already exists");
                    case INVALID_SCOPE_NAME ->
                        throw ProblemException.badRequest(
                                "invalid scope name \"" + scope + "\": " + Names.describeRule(Names.MAX_NAME));
                    case FAILURE -> throw new ProblemException(500, "failed to create scope " + scope);
                });
        return HttpAuthHandler.auditChange(context, Operation.CREATE_SCOPE.on(scope), done);
    }

    private Future<ApiResponse> get(RoutingContext context) {
        String scope = AdminApi.scope(context);
        return partitions
                .submit(new StreamCommand.CheckScopeExists(scope), StreamReply.Exists.class)
                .map(reply -> {
                    if (!reply.exists()) {
                        throw notFound(scope);
                    }
                    return ApiResponse.ok(json(scope));
                });
    }

    private Future<ApiResponse> describe(RoutingContext context) {
        return partitions
                .submit(new StreamCommand.DescribeScope(AdminApi.scope(context)), StreamReply.ScopeDescription.class)
                .map(scope -> ApiResponse.ok(ScopeSettingsJson.of(scope)));
    }

    private Future<ApiResponse> configure(RoutingContext context) {
        StreamCommand command = ScopeSettingsJson.toCommand(AdminApi.scope(context), AdminApi.body(context));
        return HttpAuthHandler.auditChange(
                context, partitions.submit(command, StreamReply.Accepted.class).map(ApiResponse.noContent()));
    }

    private Future<ApiResponse> delete(RoutingContext context) {
        String scope = AdminApi.scope(context);
        Future<ApiResponse> done = partitions
                .submit(new StreamCommand.DeleteScope(scope), StreamReply.DeleteScopeStatus.class)
                .map(status -> switch (status) {
                    case SUCCESS -> ApiResponse.noContent();
                    case SCOPE_NOT_FOUND -> throw notFound(scope);
                    case SCOPE_NOT_EMPTY ->
                        throw new ProblemException(412, "scope " + scope + " is not empty; delete its contents first");
                    case FAILURE -> throw new ProblemException(500, "failed to delete scope " + scope);
                });
        return HttpAuthHandler.auditChange(context, done);
    }

    static ProblemException notFound(String scope) {
        return new ProblemException(404, "scope " + scope + " does not exist");
    }

    private static JsonObject json(String scope) {
        return new JsonObject().put(NAME, scope);
    }
}
