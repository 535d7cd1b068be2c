/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import org.jspecify.annotations.Nullable;

/**
 * An error of an operation of a {@link HeadraceClient}. No other subclasses will be added. Invalid arguments that are
 * detected without asking a server are plain {@link IllegalArgumentException}s instead.
 */
public abstract sealed class HeadraceException extends RuntimeException
        permits UnavailableException,
                OverloadedException,
                NotFoundException,
                SealedException,
                TruncatedException,
                DamagedDataException,
                ConflictException,
                OutOfSequenceException,
                RejectedException,
                ProtocolException,
                ClosedException {
    private static final long serialVersionUID = 1L;

    HeadraceException(String message, @Nullable Throwable cause) {
        // Without a stack trace: it would show an event loop and nothing of the caller.
        super(message, cause, false, false);
    }

    /** Whether the same call can succeed later without any other change. */
    public abstract boolean isRetryable();
}
