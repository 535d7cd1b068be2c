/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import org.jspecify.annotations.Nullable;

/**
 * Indicates that the client, writer or transaction is closed, or that the reader is no longer a member of its group.
 */
public final class ClosedException extends HeadraceException {
    private static final long serialVersionUID = 1L;

    private final boolean isReplaced;

    public ClosedException(String message) {
        this(message, null);
    }

    public ClosedException(String message, @Nullable Throwable cause) {
        this(message, cause, false);
    }

    private ClosedException(String message, @Nullable Throwable cause, boolean isReplaced) {
        super(message, cause);
        this.isReplaced = isReplaced;
    }

    /** Returns an exception for a reader whose name has been taken by a newer one; see {@link #isReplaced}. */
    public static ClosedException replaced(String message) {
        return new ClosedException(message, null, true);
    }

    /**
     * Returns whether a newer reader with the same name has replaced this one. Such a reader should not rejoin
     * automatically, because the two would keep replacing each other.
     */
    public boolean isReplaced() {
        return isReplaced;
    }

    @Override
    public boolean isRetryable() {
        return false;
    }
}
