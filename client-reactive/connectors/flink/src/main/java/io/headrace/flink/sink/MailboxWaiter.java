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
 * Lets the task thread wait for results from event loops. It yields to the mailbox while waiting, so that timers and
 * other operators keep running.
 */
final class MailboxWaiter {
    private final MailboxExecutor mailbox;

    /** Whether the task thread needs a wakeup. Avoids the cost of a mailbox action per event. */
    private final AtomicBoolean isWaiting = new AtomicBoolean();

    MailboxWaiter(MailboxExecutor mailbox) {
        this.mailbox = mailbox;
    }

    /** Waits until the condition is true. Threads that affect the condition must call {@link #wakeUp}. */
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
     * @param operation the operation, for the error message
     */
    <R> R await(Single<R> call, String operation) throws IOException, InterruptedException {
        CompletableFuture<R> future = call.toCompletionStage().toCompletableFuture();
        try {
            var unused = future.whenComplete((result, cause) -> wakeUp());
            awaitUntil(future::isDone);
            return future.get();
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IOException("failed to " + operation + ": " + cause.getMessage(), cause);
        } finally {
            future.cancel(true);
        }
    }

    /** Wakes up the task thread if it is waiting. Thread-safe. */
    void wakeUp() {
        if (isWaiting.get() && isWaiting.getAndSet(false)) {
            run(() -> {}, "Headrace: progress");
        }
    }

    /**
     * Runs a command on the task thread; an exception fails the task. Has no effect after the task has terminated.
     * Thread-safe.
     */
    void run(ThrowingRunnable<? extends Exception> command, String description) {
        try {
            mailbox.execute(command, description);
        } catch (RejectedExecutionException e) {
            // The task has terminated, so the command is obsolete.
        }
    }
}
