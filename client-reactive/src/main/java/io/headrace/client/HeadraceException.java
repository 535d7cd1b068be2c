/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import org.jspecify.annotations.Nullable;

/**
 * The base class for failures of {@link HeadraceClient} operations. The set of subclasses is fixed. Invalid arguments
 * detected on the client side are reported as {@link IllegalArgumentException} instead.
 */
public abstract sealed class HeadraceException extends RuntimeException
        permits UnavailableException,
                OverloadedException,
                NotFoundException,
                SealedException,
                TruncatedException,
                LostPositionException,
                DamagedDataException,
                DeserializationException,
                ConflictException,
                OutOfSequenceException,
                RejectedException,
                ProtocolException,
                ProcessingException,
                ClosedException {
    private static final long serialVersionUID = 1L;

    HeadraceException(String message, @Nullable Throwable cause) {
        // Omit the stack trace, which would show only event loop frames and not the caller.
        super(message, cause, false, false);
    }

    /** Returns whether the failure is transient, so that retrying the same operation may succeed. */
    public abstract boolean isRetryable();
}
