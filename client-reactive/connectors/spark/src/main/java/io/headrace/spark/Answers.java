/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.concurrent.ExecutionException;

/** Waits for answers of the client, on threads that Spark may interrupt. */
final class Answers {
    private Answers() {}

    /**
     * The answer to a call.
     *
     * @throws IllegalArgumentException if the call had an invalid argument
     * @throws UncheckedIOException if the call failed, or the thread was interrupted
     */
    static <T> T await(Single<T> answer) {
        try {
            return answer.toCompletionStage().toCompletableFuture().get();
        } catch (InterruptedException e) {
            throw new UncheckedIOException(interrupted());
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IllegalArgumentException invalid) {
                throw invalid;
            }
            throw new UncheckedIOException(failed(Objects.requireNonNullElse(e.getCause(), e)));
        }
    }

    /** Waits for the end of a call. */
    static void await(Completable call) {
        await(call.toSingleDefault(true));
    }

    /** What Spark takes for the end of a query or task that somebody has stopped. */
    static IOException interrupted() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException("stopped while waiting for Headrace");
    }

    /** Errors of the client do not say where they came from. */
    static IOException failed(Throwable cause) {
        return new IOException(cause.getMessage(), cause);
    }
}
