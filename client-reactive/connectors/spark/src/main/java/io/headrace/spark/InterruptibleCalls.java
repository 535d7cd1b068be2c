/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.concurrent.ExecutionException;

/** Waits for client calls on threads that Spark may interrupt. */
final class InterruptibleCalls {
    private InterruptibleCalls() {}

    /**
     * Waits for a call and returns its result.
     *
     * @throws IllegalArgumentException if the call had an invalid argument
     * @throws UncheckedIOException if the call failed or the thread was interrupted
     */
    static <T> T await(Single<T> call) {
        try {
            return call.toCompletionStage().toCompletableFuture().get();
        } catch (InterruptedException e) {
            throw new UncheckedIOException(interrupted());
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IllegalArgumentException invalid) {
                throw invalid;
            }
            throw new UncheckedIOException(wrapFailure(Objects.requireNonNullElse(e.getCause(), e)));
        }
    }

    /** Waits for a call to complete. */
    static void await(Completable call) {
        await(call.toSingleDefault(true));
    }

    /** Restores the interrupt flag and returns an exception that Spark treats as query or task cancellation. */
    static IOException interrupted() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException("interrupted while waiting for Headrace");
    }

    /** Wraps a client error to capture the caller's stack trace. */
    static IOException wrapFailure(Throwable cause) {
        return new IOException(cause.getMessage(), cause);
    }
}
