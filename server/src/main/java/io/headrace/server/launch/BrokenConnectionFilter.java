/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.headrace.platform.LogLimiter;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Converts Vert.x errors about broken connections into rate-limited warnings. Vert.x logs an error whenever a
 * connection closes before a handler is attached, for example after a malformed HTTP/2 handshake, so any peer could
 * flood the log.
 */
public final class BrokenConnectionFilter extends TurboFilter {
    private static final String LOGGER = "io.vertx.core.net.impl.ConnectionBase";
    private static final int LINES_PER_INTERVAL = 5;

    private final LogLimiter log =
            new LogLimiter(LoggerFactory.getLogger(BrokenConnectionFilter.class), LINES_PER_INTERVAL);

    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String message,
            Object @Nullable [] arguments,
            @Nullable Throwable cause) {
        // A null message indicates a level check, not a log call.
        if (message == null || level != Level.ERROR || !logger.getName().equals(LOGGER)) {
            return FilterReply.NEUTRAL;
        }
        log.warn("Closed a broken connection: {}", message);
        return FilterReply.DENY;
    }
}
