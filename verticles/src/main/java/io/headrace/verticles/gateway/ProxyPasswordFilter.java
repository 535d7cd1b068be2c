/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.verticles.net.ClientAddressResolver;
import io.vertx.core.http.HttpHeaders;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;

/**
 * Keeps password logins off a public name. It applies to every forwarded request, even if its proxy is not trusted: a client
 * that adds the header only restricts itself.
 */
public final class ProxyPasswordFilter {
    private ProxyPasswordFilter() {}

    /** Registers the filter. Must be called before the authentication handler is added. */
    public static void mount(Router router) {
        router.post(LoginRoutes.LOGIN).handler(ProxyPasswordFilter::rejectIfForwarded);
        router.route().handler(context -> {
            String authorization = context.request().getHeader(HttpHeaders.AUTHORIZATION);
            if (authorization == null || authorization.startsWith(HttpAuthHandler.BEARER)) {
                context.next();
            } else {
                rejectIfForwarded(context);
            }
        });
    }

    private static void rejectIfForwarded(RoutingContext context) {
        if (context.request().headers().contains(ClientAddressResolver.FORWARDED_FOR)) {
            HttpResponses.problem(
                    context.request(),
                    403,
                    "passwords are not accepted through a proxy; use a ticket or an access token, connect directly,"
                            + " or change the http-proxy-passwords setting");
        } else {
            context.next();
        }
    }
}
