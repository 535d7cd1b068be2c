/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import org.jspecify.annotations.Nullable;

/**
 * Indicates that the server rejected a request as unauthorized, unsupported or invalid. The request had no effect. If
 * the server does not implement the operation, for example because it is an older version, the cause is an
 * {@link UnsupportedOperationException}. If the server denied access, the root cause is a {@link SecurityException}.
 */
public final class RejectedException extends HeadraceException {
    private static final long serialVersionUID = 1L;

    public RejectedException(String message) {
        this(message, null);
    }

    public RejectedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    @Override
    public boolean isRetryable() {
        return false;
    }
}
