/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.codecs.name.Names;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.security.Resource;
import io.headrace.verticles.gateway.AdminApi.Answer;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.Set;

/** HTTP routes that list, create and delete scopes, and list their reader groups and tables. */
final class ScopeRoutes {
    private static final String NAME = "scopeName";

    private final StreamPartitions partitions;
    private final NameLists lists;

    ScopeRoutes(StreamPartitions partitions, NameLists lists) {
        this.partitions = partitions;
        this.lists = lists;
    }

    void mount(AdminApi api, Router router) {
        api.route(router, HttpMethod.GET, "/v1/scopes", this::list);
        api.route(router, HttpMethod.POST, "/v1/scopes", this::create);
        api.route(router, HttpMethod.GET, "/v1/scopes/:scope", this::get);
        api.route(router, HttpMethod.DELETE, "/v1/scopes/:scope", this::delete);
        api.route(router, HttpMethod.GET, "/v1/scopes/:scope/readergroups", this::groups);
        api.route(router, HttpMethod.GET, "/v1/scopes/:scope/kvtables", this::tables);
    }

    private Future<Answer> list(RoutingContext context) {
        return lists.seenBy(Login.of(context))
                .scopes(AdminApi.token(context))
                .map(page -> AdminApi.page("scopes", NAME, page));
    }

    private Future<Answer> groups(RoutingContext context) {
        return lists.seenBy(Login.of(context))
                .groups(AdminApi.scope(context), AdminApi.token(context))
                .map(page -> AdminApi.page("readerGroups", "readerGroupName", page));
    }

    private Future<Answer> tables(RoutingContext context) {
        return lists.seenBy(Login.of(context))
                .tables(AdminApi.scope(context), AdminApi.token(context))
                .map(page -> AdminApi.page("keyValueTables", "keyValueTableName", page));
    }

    private Future<Answer> create(RoutingContext context) {
        String scope = AdminApi.body(context).only(Set.of(NAME)).text(NAME);
        Future<Answer> done = partitions
                .ask(new StreamCommand.CreateScope(scope), StreamReply.CreateScopeStatus.class)
                .map(status -> switch (status) {
                    case SUCCESS -> Answer.created(json(scope));
                    case SCOPE_EXISTS -> throw new ProblemException(409, "scope " + scope + " already exists");
                    case INVALID_SCOPE_NAME ->
                        throw ProblemException.badRequest(
                                "invalid scope name \"" + scope + "\": " + Names.rule(Names.MAX_NAME));
                    case FAILURE -> throw new ProblemException(500, "failed to create scope " + scope);
                });
        return Login.changes(context, "createScope", Resource.scope(scope), done);
    }

    private Future<Answer> get(RoutingContext context) {
        String scope = AdminApi.scope(context);
        return partitions
                .ask(new StreamCommand.CheckScopeExists(scope), StreamReply.Exists.class)
                .map(reply -> {
                    if (!reply.exists()) {
                        throw missing(scope);
                    }
                    return Answer.ok(json(scope));
                });
    }

    private Future<Answer> delete(RoutingContext context) {
        String scope = AdminApi.scope(context);
        Future<Answer> done = partitions
                .ask(new StreamCommand.DeleteScope(scope), StreamReply.DeleteScopeStatus.class)
                .map(status -> switch (status) {
                    case SUCCESS -> Answer.nothing();
                    case SCOPE_NOT_FOUND -> throw missing(scope);
                    case SCOPE_NOT_EMPTY ->
                        throw new ProblemException(412, "scope " + scope + " is not empty; delete its contents first");
                    case FAILURE -> throw new ProblemException(500, "failed to delete scope " + scope);
                });
        return Login.changes(context, "deleteScope", Resource.scope(scope), done);
    }

    static ProblemException missing(String scope) {
        return new ProblemException(404, "scope " + scope + " does not exist");
    }

    private static JsonObject json(String scope) {
        return new JsonObject().put(NAME, scope);
    }
}
