/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles failures that nobody expected, in our code or a library's: after an {@link Error} the process ends at once.
 * Everything that was acknowledged is durable, so a restart is safe; going on with a broken invariant is not.
 */
public final class FatalErrors {
    private static final Logger LOG = LoggerFactory.getLogger(FatalErrors.class);

    /** Exit code of a process that ended itself: "internal software error" of sysexits.h. */
    static final int EXIT_CODE = 70;

    private FatalErrors() {}

    /** An {@link Error} is fatal; an exception that nobody caught is logged with its trace. */
    public static void handle(String where, Throwable cause) {
        if (cause instanceof Error) {
            try {
                LOG.error("fatal error in {}: the process ends", where, cause);
            } finally {
                Runtime.getRuntime().halt(EXIT_CODE);
            }
        }
        LOG.error("unexpected failure in {}", where, cause);
    }

    /** Ends the process because only a restart can help. */
    public static void endNow(String reason) {
        halt(reason + ": the process ends, a restart recovers all that was acknowledged");
    }

    /** Logs the message and ends the process, for faults that a restart does not cure. */
    public static void halt(String message) {
        try {
            LOG.error("{}", message);
        } finally {
            Runtime.getRuntime().halt(EXIT_CODE);
        }
    }
}
