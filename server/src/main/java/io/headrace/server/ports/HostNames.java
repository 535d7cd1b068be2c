/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.ports;

import io.headrace.server.settings.Settings;
import io.headrace.verticles.gateway.HttpAnswers;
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
public final class HostNames {
    /** Matches IP literals, which cannot be rebound. */
    private static final Pattern ADDRESS = Pattern.compile("[0-9.]+|\\[[0-9a-f:.]+]");

    private final Set<String> known = new HashSet<>(Set.of("localhost"));

    private HostNames(Settings settings, Exposure exposure) {
        known.add(exposure.of(Settings.ADVERTISED_HTTP, 0).host().toLowerCase(Locale.ROOT));
        settings.get(Settings.HTTP_ORIGINS)
                .forEach(origin -> known.add(host(origin.substring(origin.indexOf("//") + 2))));
    }

    /**
     * Rejects unknown host names on all routes registered later. If the server accepts remote connections, only the
     * local-only {@code /debug} routes are checked.
     */
    public static void mount(Router router, Settings settings, Exposure exposure) {
        boolean isForThisMachine = settings.get(Settings.HOST).isLoopbackAddress();
        router.route(isForThisMachine ? "/*" : "/debug/*").handler(new HostNames(settings, exposure)::check);
    }

    private void check(RoutingContext context) {
        String asked = context.request().getHeader("Host");
        if (asked == null || isKnown(host(asked))) {
            context.next();
        } else {
            HttpAnswers.problem(
                    context.request(),
                    421,
                    "unknown host name " + host(asked)
                            + ": use the server's IP address, or set advertised-http to this name and port");
        }
    }

    private boolean isKnown(String host) {
        return known.contains(host) || ADDRESS.matcher(host).matches();
    }

    private static String host(String authority) {
        return authority.replaceFirst(":[0-9]*$", "").toLowerCase(Locale.ROOT);
    }
}
