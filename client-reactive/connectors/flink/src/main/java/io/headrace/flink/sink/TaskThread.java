/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.reactivex.rxjava3.core.Single;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.apache.flink.api.common.operators.MailboxExecutor;
import org.apache.flink.util.function.ThrowingRunnable;

/**
 * The thread of a task, which waits for what event loops do. Meanwhile it goes on handling its mail, since timers and other
 * operators need it.
 */
final class TaskThread {
    private final MailboxExecutor mailbox;

    /** Whether the next progress has to wake the thread: mail for each event would be too much. */
    private final AtomicBoolean isWaiting = new AtomicBoolean();

    TaskThread(MailboxExecutor mailbox) {
        this.mailbox = mailbox;
    }

    /** Waits until a condition holds that other threads make true. They call {@link #progressed} then. */
    void awaitUntil(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            isWaiting.set(true);
            if (condition.getAsBoolean()) {
                return;
            }
            mailbox.yield();
        }
    }

    /**
     * Waits for the result of a call.
     *
     * @param what is being done, for the error
     */
    <R> R await(Single<R> call, String what) throws IOException, InterruptedException {
        CompletableFuture<R> answer = call.toCompletionStage().toCompletableFuture();
        try {
            var unused = answer.whenComplete((result, cause) -> progressed());
            awaitUntil(answer::isDone);
            return answer.get();
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IOException("cannot " + what + ": " + cause.getMessage(), cause);
        } finally {
            answer.cancel(true);
        }
    }

    /** Something has happened that the task may be waiting for. By any thread. */
    void progressed() {
        if (isWaiting.get() && isWaiting.getAndSet(false)) {
            run(() -> {}, "Headrace: progress");
        }
    }

    /** Runs a command in the task's thread, and fails the task if it fails; no effect when the task has ended. By any thread. */
    void run(ThrowingRunnable<? extends Exception> command, String description) {
        try {
            mailbox.execute(command, description);
        } catch (RejectedExecutionException e) {
            // The task has ended, and with it whatever this was about.
        }
    }
}
