/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.formats.ProblemException;
import io.vertx.ext.web.RoutingContext;
import java.util.concurrent.TimeUnit;

/** Parses the query parameter that requests heartbeats. Scripts can see neither ping frames nor SSE comments. */
public final class HeartbeatParameter {
    private static final String NAME = "heartbeat";
    private static final int MAX_SECONDS = 60;

    private HeartbeatParameter() {}

    /**
     * Returns the requested interval, or 0 if there is none.
     *
     * @throws ProblemException if the value is invalid
     */
    public static long intervalMillis(RoutingContext context) {
        String text = context.queryParams().get(NAME);
        if (text == null) {
            return 0;
        }
        int seconds = text.matches("[0-9]{1,2}") ? Integer.parseInt(text) : 0;
        if (seconds < 1 || seconds > MAX_SECONDS) {
            throw ProblemException.badField(
                    NAME, "must be between 1 and " + MAX_SECONDS + " seconds, got \"" + text + "\"");
        }
        return TimeUnit.SECONDS.toMillis(seconds);
    }
}
