/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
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
public final class FlinkJobUtils {
    private FlinkJobUtils() {}

    /** Waits for a condition that depends on external processes and may take minutes. */
    public static void awaitLong(Callable<Boolean> condition) {
        Single.fromCallable(condition)
                .repeatWhen(polls -> polls.delay(200, TimeUnit.MILLISECONDS))
                .filter(holds -> holds)
                .firstOrError()
                .timeout(10, TimeUnit.MINUTES)
                .ignoreElement()
                .blockingAwait();
    }

    /** Takes a savepoint once all tasks are running. This neither stops the job nor triggers a commit. */
    public static String savepoint(JobClient job, Path directory) {
        String[] location = {""};
        eventually(() -> {
            assertThat(job.getJobStatus().join().isGloballyTerminalState())
                    .as("job terminated")
                    .isFalse();
            location[0] = job.triggerSavepoint(directory.toUri().toString(), SavepointFormatType.DEFAULT)
                    .exceptionally(FlinkJobUtils::ignoreIfNotReady)
                    .join();
            return !location[0].isEmpty();
        });
        return location[0];
    }

    private static String ignoreIfNotReady(Throwable cause) {
        if (ExceptionUtils.findThrowable(cause, CheckpointException.class).isPresent()
                || ExceptionUtils.findThrowableWithMessage(cause, "initializing")
                        .isPresent()) {
            return "";
        }
        throw new IllegalStateException(cause);
    }

    /** Stops a job with a savepoint once all tasks are running. */
    public static String stop(JobClient job, Path directory) {
        String[] location = {""};
        eventually(() -> {
            location[0] = job.stopWithSavepoint(false, directory.toUri().toString(), SavepointFormatType.DEFAULT)
                    .orTimeout(HANG_SECONDS, TimeUnit.SECONDS)
                    .exceptionally(FlinkJobUtils::ignoreIfTasksNotRunning)
                    .join();
            return !location[0].isEmpty();
        });
        return location[0];
    }

    private static String ignoreIfTasksNotRunning(Throwable cause) {
        String reason = CheckpointFailureReason.NOT_ALL_REQUIRED_TASKS_RUNNING.message();
        if (ExceptionUtils.stringifyException(cause).contains(reason)) {
            return "";
        }
        throw new IllegalStateException(cause);
    }

    /** Cancels a job if it is still running. */
    public static void cancel(JobClient job) {
        // Cancellation fails if the job has already terminated.
        job.cancel().exceptionally(ignored -> null).join();
        eventually(() -> job.getJobStatus().join().isGloballyTerminalState());
    }
}
