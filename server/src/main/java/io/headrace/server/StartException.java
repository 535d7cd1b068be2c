/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import io.headrace.engine.log.LogException;
import io.headrace.persistence.ensemble.EnsembleException;
import io.headrace.verticles.zookeeper.ClusterException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Thrown when the server cannot start. The message is a single line for the operator and includes the remedy. */
public final class StartException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean isRetriable;

    public StartException(String message) {
        this(message, null);
    }

    /** Creates an exception whose cause is logged at debug level only. */
    public StartException(String message, @Nullable Throwable cause) {
        this(message, cause, false);
    }

    private StartException(String message, @Nullable Throwable cause, boolean isRetriable) {
        super(message, cause);
        this.isRetriable = isRetriable;
    }

    /** Like {@link #of}, for a failure that a change elsewhere in the cluster can end. */
    public static StartException retriable(Exception e) {
        return new StartException(String.valueOf(of(e).getMessage()), e, true);
    }

    /** Returns whether a later start with the same settings may succeed. */
    public boolean isRetriable() {
        return isRetriable;
    }

    /** Wraps a startup failure, keeping its message if that message is already user-facing. */
    public static StartException of(Exception e) {
        if (e instanceof StartException startException) {
            return startException;
        }
        if (e instanceof EnsembleException || e instanceof LogException || e instanceof ClusterException) {
            return new StartException(String.valueOf(e.getMessage()), e);
        }
        if (isDiskFull(e)) {
            return new StartException(
                    "the disk of the data directory is full (" + e.getMessage()
                            + "): free some space or inodes, or choose another directory with --data",
                    e);
        }
        return new StartException("failed to start the server: " + e + "; run with --log-level debug for details", e);
    }

    /** Returns whether the exception indicates a full disk. */
    public static boolean isDiskFull(Exception e) {
        return e instanceof IOException && String.valueOf(e.getMessage()).contains("No space left on device");
    }
}
