/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivex.rxjava3.core.Single;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.runtime.checkpoint.CheckpointException;
import org.apache.flink.runtime.checkpoint.CheckpointFailureReason;
import org.apache.flink.util.ExceptionUtils;

/** Helpers for controlling and awaiting in-process jobs. */
public final class Jobs {
    public static final long PATIENCE_SECONDS = 300;

    private Jobs() {}

    /** Waits for a condition that depends on external processes and may take minutes. */
    public static void awaitLong(Callable<Boolean> condition) {
        Single.fromCallable(condition)
                .repeatWhen(answers -> answers.delay(200, TimeUnit.MILLISECONDS))
                .filter(holds -> holds)
                .firstOrError()
                .timeout(10, TimeUnit.MINUTES)
                .ignoreElement()
                .blockingAwait();
    }

    /** Takes a savepoint once all tasks are running. This neither stops the job nor triggers a commit. */
    public static String savepoint(JobClient job, Path folder) {
        String[] taken = {""};
        eventually(() -> {
            assertThat(job.getJobStatus().join().isGloballyTerminalState())
                    .as("job terminated")
                    .isFalse();
            taken[0] = job.triggerSavepoint(folder.toUri().toString(), SavepointFormatType.DEFAULT)
                    .exceptionally(Jobs::notYet)
                    .join();
            return !taken[0].isEmpty();
        });
        return taken[0];
    }

    private static String notYet(Throwable cause) {
        if (ExceptionUtils.findThrowable(cause, CheckpointException.class).isPresent()
                || ExceptionUtils.findThrowableWithMessage(cause, "initializing")
                        .isPresent()) {
            return "";
        }
        throw new IllegalStateException(cause);
    }

    /** Stops a job with a savepoint once all tasks are running. */
    public static String stop(JobClient job, Path folder) {
        String[] taken = {""};
        eventually(() -> {
            taken[0] = job.stopWithSavepoint(false, folder.toUri().toString(), SavepointFormatType.DEFAULT)
                    .orTimeout(PATIENCE_SECONDS, TimeUnit.SECONDS)
                    .exceptionally(Jobs::notAllRun)
                    .join();
            return !taken[0].isEmpty();
        });
        return taken[0];
    }

    private static String notAllRun(Throwable cause) {
        String reason = CheckpointFailureReason.NOT_ALL_REQUIRED_TASKS_RUNNING.message();
        if (ExceptionUtils.stringifyException(cause).contains(reason)) {
            return "";
        }
        throw new IllegalStateException(cause);
    }

    /** Cancels a job if it is still running. */
    public static void cancel(JobClient job) {
        // Cancellation fails if the job has already terminated.
        job.cancel().exceptionally(refused -> null).join();
        eventually(() -> job.getJobStatus().join().isGloballyTerminalState());
    }
}
