/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import io.headrace.platform.LogLimiter;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles unexpected failures in Headrace or its libraries. An {@link Error} halts the process immediately: all
 * acknowledged data is durable, so a restart is safe, whereas continuing with a broken invariant is not.
 */
public final class FatalErrorHandler {
    private static final Logger LOG = LoggerFactory.getLogger(FatalErrorHandler.class);
    private static final LogLimiter BUS_LOG = new LogLimiter(LOG, 1);

    /** Exit code after a fatal error ({@code EX_SOFTWARE} in sysexits.h). */
    static final int EXIT_CODE = 70;

    private FatalErrorHandler() {}

    /** Logs an uncaught throwable with its stack trace, and halts the process if it is an {@link Error}. */
    public static void handle(String source, Throwable cause) {
        if (cause instanceof Error) {
            try {
                LOG.error("Fatal error in {}; halting the process", source, cause);
            } finally {
                Runtime.getRuntime().halt(EXIT_CODE);
            }
        }
        LOG.error("Uncaught exception in {}", source, cause);
    }

    /** Handles an uncaught throwable of a clustered Vert.x instance, for which a lost peer is not an error. */
    public static void handleClustered(Throwable cause) {
        if (resemblesFailedBusWrite(cause)) {
            BUS_LOG.warn("Vert.x reported \"{}\", as it does when an event bus connection breaks", cause.toString());
            LOG.debug("Uncaught exception in an event loop", cause);
        } else {
            handle("an event loop", cause);
        }
    }

    /** The exception has no other distinguishing feature; see findings/vertx-bus-failed-write.sh. */
    static boolean resemblesFailedBusWrite(Throwable cause) {
        return cause instanceof IllegalStateException
                && Stream.of(cause.getStackTrace())
                        .limit(2)
                        .map(frame -> frame.getClassName() + "." + frame.getMethodName())
                        .toList()
                        .equals(List.of("io.vertx.core.Promise.fail", "io.vertx.core.Promise.complete"));
    }

    /** Halts the process after a failure that requires a restart. */
    public static void haltForRestart(String reason) {
        halt("Fatal error: " + reason + "; halting the process. A restart recovers all acknowledged data");
    }

    /** Logs the message and halts the process. Use for failures that a restart does not fix. */
    public static void halt(String message) {
        try {
            LOG.error("{}", message);
        } finally {
            Runtime.getRuntime().halt(EXIT_CODE);
        }
    }
}
