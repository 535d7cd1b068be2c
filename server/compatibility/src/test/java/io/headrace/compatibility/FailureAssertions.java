/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.fail;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.pravega.common.util.RetriesExhaustedException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Assertions for failing calls. */
final class FailureAssertions {
    private FailureAssertions() {}

    /** Asserts that the call throws a gRPC status, directly or as a cause. */
    static void assertStatus(Status.Code expected, ThrowingCallable call) {
        Throwable thrown = catchThrowable(call);
        assertThat(thrown).as("a failure with status " + expected).isNotNull();
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof StatusRuntimeException status) {
                assertThat(status.getStatus().getCode()).isEqualTo(expected);
                return;
            }
        }
        fail("exception has no gRPC status", thrown);
    }

    /** Asserts that the future fails, and returns the cause. */
    static Throwable awaitFailure(CompletableFuture<?> future) {
        try {
            Object value = future.get(HANG_SECONDS, TimeUnit.SECONDS);
            return fail("expected a failure, got " + value);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            return cause == null ? e : cause;
        } catch (TimeoutException e) {
            return fail("timed out waiting for the future to fail", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return fail("Interrupted", e);
        }
    }

    /** Fails the test. Wraps calls that are expected to throw. */
    static void failOnReturn(Object value) {
        fail("expected an exception, got " + value);
    }

    /** Asserts that the call either returns or fails with exhausted retries, rather than hanging. */
    static void assertTerminates(ThrowingCallable call) {
        assertThat(catchThrowable(call))
                .satisfiesAnyOf(
                        thrown -> assertThat(thrown).isNull(),
                        thrown -> assertThat(thrown).isInstanceOf(RetriesExhaustedException.class));
    }
}
