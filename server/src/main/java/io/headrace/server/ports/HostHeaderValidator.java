/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.ports;

import io.headrace.server.settings.Settings;
import io.headrace.verticles.gateway.HttpResponses;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Validates the Host header to prevent DNS rebinding. A web page can make its host name resolve to this machine, after
 * which the browser treats this server as same-origin and grants the page full access.
 */
public final class HostHeaderValidator {
    /** Matches IP literals, which cannot be rebound. */
    private static final Pattern IP_LITERAL = Pattern.compile("[0-9.]+|\\[[0-9a-f:.]+]");

    private final Set<String> allowedHosts = new HashSet<>(Set.of("localhost"));

    private HostHeaderValidator(Settings settings, ListenerConfig listenerConfig) {
        allowedHosts.add(listenerConfig.of(Settings.ADVERTISED_HTTP, 0).host().toLowerCase(Locale.ROOT));
        settings.get(Settings.HTTP_ORIGINS)
                .forEach(origin -> allowedHosts.add(host(origin.substring(origin.indexOf("//") + 2))));
    }

    /**
     * Rejects unknown host names on all routes registered later. If the server accepts remote connections, only the
     * local-only {@code /debug} routes are checked.
     */
    public static void mount(Router router, Settings settings, ListenerConfig listenerConfig) {
        boolean loopbackOnly = settings.get(Settings.HOST).isLoopbackAddress();
        router.route(loopbackOnly ? "/*" : "/debug/*")
                .handler(new HostHeaderValidator(settings, listenerConfig)::check);
    }

    private void check(RoutingContext context) {
        String header = context.request().getHeader("Host");
        if (header == null || isAllowed(host(header))) {
            context.next();
        } else {
            HttpResponses.problem(
                    context.request(),
                    421,
                    "unknown host name " + host(header)
                            + ": use the server's IP address, or set advertised-http to this name and port");
        }
    }

    private boolean isAllowed(String host) {
        return allowedHosts.contains(host) || IP_LITERAL.matcher(host).matches();
    }

    private static String host(String authority) {
        return authority.replaceFirst(":[0-9]*$", "").toLowerCase(Locale.ROOT);
    }
}
