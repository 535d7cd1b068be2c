/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.formats.ProblemException;
import io.headrace.security.Operation;
import io.headrace.verticles.gateway.AdminApi.ApiResponse;
import io.headrace.verticles.gateway.NameSearch.Kind;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.RoutingContext;
import java.util.Arrays;
import java.util.List;

/** HTTP route that searches all scopes for resources that the caller may read. */
final class SearchRoutes {
    private static final int MAX_RESULTS = 1_000;
    private static final int DEFAULT_RESULTS = 100;
    private static final int PAGES_PER_SCOPE = 25;

    private final GatewayCommandSender partitions;

    SearchRoutes(GatewayCommandSender partitions) {
        this.partitions = partitions;
    }

    void mount(AdminApi api, ApiRouter router) {
        api.route(router, HttpMethod.GET, "/v1/search", Operation.USE_API, this::search);
    }

    private Future<ApiResponse> search(RoutingContext context) {
        NameSearch search = new NameSearch(
                partitions,
                HttpAuthHandler.principalOf(context),
                AdminApi.parameter(context, "text"),
                parseKinds(AdminApi.parameter(context, "kind")),
                new NameSearch.Limits(
                        parseLimit(AdminApi.parameter(context, "limit")),
                        StreamCommand.MAX_PAGE_SIZE,
                        PAGES_PER_SCOPE));
        String scope = AdminApi.parameter(context, "scope");
        String after = AdminApi.parameter(context, "after");
        if (scope.isEmpty() && !after.isEmpty()) {
            throw ProblemException.badField("after", "requires scope");
        }
        return (scope.isEmpty() ? search.run() : search.runIn(scope, after)).map(ApiResponse::ok);
    }

    private static List<Kind> parseKinds(String text) {
        List<Kind> all = List.of(Kind.values());
        List<Kind> kinds = text.isEmpty()
                ? all
                : all.stream().filter(kind -> kind.text().equals(text)).toList();
        if (kinds.isEmpty()) {
            throw ProblemException.badField(
                    "kind",
                    "must be one of "
                            + String.join(
                                    ", ",
                                    Arrays.stream(Kind.values()).map(Kind::text).toList()) + ", got \"" + text + "\"");
        }
        return kinds;
    }

    private static int parseLimit(String text) {
        try {
            int limit = text.isEmpty() ? DEFAULT_RESULTS : Integer.parseInt(text);
            if (limit >= 1 && limit <= MAX_RESULTS) {
                return limit;
            }
        } catch (NumberFormatException e) {
            // Rejected below.
        }
        throw ProblemException.badField(
                "limit", "must be an integer between 1 and " + MAX_RESULTS + ", got \"" + text + "\"");
    }
}
