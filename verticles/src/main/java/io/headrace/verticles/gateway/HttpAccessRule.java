/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import static io.headrace.security.Permission.read;
import static io.headrace.security.Permission.update;

import io.headrace.security.Level;
import io.headrace.security.Permission;
import io.headrace.security.Resource;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.vertx.core.http.HttpMethod;
import java.util.List;
import java.util.Set;

/**
 * The permission that an HTTP request requires.
 *
 * @param isPublic whether the request is allowed without authentication
 */
record HttpAccessRule(boolean isPublic, Permission permission) {
    /** Satisfied by any authenticated principal. */
    private static final Permission AUTHENTICATED = new Permission(Resource.ROOT, Level.NONE);

    private static final HttpAccessRule PUBLIC = new HttpAccessRule(true, AUTHENTICATED);
    private static final Set<HttpMethod> READ_METHODS = Set.of(HttpMethod.GET, HttpMethod.HEAD);

    /** Health probe paths, which expose only the health status. */
    private static final List<String> PROBES =
            List.of("/ping", "/health/live", "/health/ready", "/v1/health", "/v1/health/*");

    /**
     * Paths that require only authentication. WebSocket messages are authorized individually, and search results are
     * filtered.
     */
    private static final Set<String> AUTHENTICATED_PATHS =
            Set.of("/v1/search", "/v1/socket", "/v1/openapi.json", "/v1/asyncapi.json");

    /** @param path the router's normalized path, with segments still percent-encoded */
    static HttpAccessRule of(HttpMethod method, String path) {
        // Browsers send CORS preflight requests without credentials.
        if (isProbe(path) || method.equals(HttpMethod.OPTIONS)) {
            return PUBLIC;
        }
        boolean isRead = READ_METHODS.contains(method);
        // The console shows its own login form.
        if (path.equals("/") || path.startsWith("/console/") || path.equals("/v1/login")) {
            return PUBLIC;
        }
        List<String> parts = List.of(path.substring(1).split("/", -1));
        Permission required;
        if (path.equals("/health") || parts.get(0).equals("metrics")) {
            required = read(Resource.ROOT);
        } else if (AUTHENTICATED_PATHS.contains(path)) {
            required = AUTHENTICATED;
        } else if (isUnder("scopes", parts)) {
            required = scopePermission(isRead, parts.subList(2, parts.size()));
        } else if (isUnder("accounts", parts)) {
            required = update(Resource.ACCOUNTS);
        } else {
            required = update(Resource.ROOT);
        }
        return new HttpAccessRule(false, required);
    }

    private static boolean isUnder(String collection, List<String> parts) {
        return parts.size() >= 2 && parts.get(0).equals("v1") && parts.get(1).equals(collection);
    }

    private static boolean isProbe(String path) {
        return PROBES.stream()
                .anyMatch(probe -> probe.endsWith("*")
                        ? path.startsWith(probe.substring(0, probe.length() - 1)) && !path.contains("details")
                        : path.equals(probe));
    }

    private static Permission scopePermission(boolean isRead, List<String> parts) {
        if (parts.isEmpty() || parts.get(0).isEmpty()) {
            return isRead ? read(Resource.ROOT) : update(Resource.ROOT);
        }
        String scope = decode(parts.get(0));
        if (parts.size() == 1) {
            return isRead ? read(Resource.scope(scope)) : update(Resource.ROOT);
        }
        if (parts.size() == 2) {
            return isRead ? read(Resource.scope(scope)) : update(Resource.scope(scope));
        }
        String name = decode(parts.get(2));
        Resource resource =
                switch (parts.get(1)) {
                    case "streams" -> Resource.resolveStream(scope, name);
                    case "readergroups" -> Resource.readerGroup(scope, name);
                    case "kvtables" -> Resource.table(scope, name);
                    default -> Resource.ROOT;
                };
        return isRead && !resource.equals(Resource.ROOT) ? read(resource) : update(resource);
    }

    private static String decode(String part) {
        return QueryStringDecoder.decodeComponent(part.replace("+", "%2B"));
    }
}
