/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles unexpected failures in Headrace or its libraries. An {@link Error} halts the process immediately: all
 * acknowledged data is durable, so a restart is safe, whereas continuing with a broken invariant is not.
 */
public final class FatalErrorHandler {
    private static final Logger LOG = LoggerFactory.getLogger(FatalErrorHandler.class);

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
