/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.platform.DaemonThreads;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A small thread pool for slow tasks. Addresses take turns, and so do the user names from one address, which may be that of a
 * proxy. Waiting tasks are charged to their address. Thread-safe.
 */
final class FairWorkerPool implements AutoCloseable {
    private static final long MAX_QUEUED_BYTES = 16L << 20;

    private static final String SHARE_USED =
            "this address has used its share of the queue's " + (MAX_QUEUED_BYTES >> 20) + " MiB";

    /** An estimate for a task and its request, which lets one address queue about 1,000 tasks. */
    private static final int TASK_BYTES = 8 << 10;

    /** An estimate for a caller that shares the result of another's task. */
    private static final int JOIN_BYTES = 1 << 10;

    private static final int MAX_TASKS_PER_NAME = 100;
    private static final int IDLE_SECONDS = 10;

    private final ThreadPoolExecutor threads;
    private final ByteBudget queuedBytes = new ByteBudget(MAX_QUEUED_BYTES);
    private final ByteBudget tasksByName = new ByteBudget(Integer.MAX_VALUE);
    private final ByteBudget busyThreads;

    FairWorkerPool(String name, int count) {
        busyThreads = new ByteBudget(count);
        threads = new ThreadPoolExecutor(
                count, count, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), DaemonThreads.factory(name));
        threads.allowCoreThreadTimeOut(true);
    }

    /** Submits a task that has no remote client. */
    <T> CompletionStage<T> run(Callable<T> task) {
        return run("", "", 0, task);
    }

    /**
     * Submits a task. The result fails with {@link LoginFailedException} if the client's share of the queue is full.
     *
     * @param name the user that the client claims to be, or an empty string
     * @param characters the length of the credentials that the task holds
     */
    <T> CompletionStage<T> run(String address, String name, int characters, Callable<T> task) {
        BudgetOwner client = BudgetOwner.ofAddress(address);
        BudgetOwner claimant = new BudgetOwner(client.toString(), name);
        ByteBudget queue = queuedBytes.shareOf(client);
        ByteBudget tasks = tasksByName.shareOf(claimant);
        ByteBudget turn = busyThreads.shareOf(claimant);
        long bytes = TASK_BYTES + (long) Character.BYTES * characters;
        if (!name.isEmpty() && tasks.inFlight() >= MAX_TASKS_PER_NAME) {
            return CompletableFuture.failedFuture(busy("the limit is " + MAX_TASKS_PER_NAME + " per user and address"));
        }
        if (!queue.tryReserve(bytes)) {
            return CompletableFuture.failedFuture(busy(SHARE_USED));
        }
        tasks.reserve(1);
        CompletableFuture<T> result = new CompletableFuture<>();
        turn.reserve(
                1,
                () -> execute(() -> {
                    try {
                        if (threads.isShutdown()) {
                            throw busy("the server is shutting down");
                        }
                        result.complete(task.call());
                    } catch (Exception e) {
                        result.completeExceptionally(e);
                    } finally {
                        queue.release(bytes);
                        tasks.release(1);
                        turn.release(1);
                    }
                }));
        return result;
    }

    /** Lets another caller wait for a task's result, unless its share of the queue is full. */
    <T> CompletionStage<T> join(String address, int characters, CompletionStage<T> result) {
        ByteBudget queue = queuedBytes.shareOf(BudgetOwner.ofAddress(address));
        long bytes = JOIN_BYTES + (long) Character.BYTES * characters;
        return queue.tryReserve(bytes)
                ? result.whenComplete((value, failure) -> queue.release(bytes))
                : CompletableFuture.failedFuture(busy(SHARE_USED));
    }

    private void execute(Runnable step) {
        try {
            threads.execute(step);
        } catch (RejectedExecutionException closed) {
            step.run();
        }
    }

    private static LoginFailedException busy(String cause) {
        return new LoginFailedException(
                LoginFailedException.Reason.BUSY, "too many concurrent logins (" + cause + "); retry in a second");
    }

    /** Fails the waiting tasks without running them. */
    @Override
    public void close() {
        threads.shutdownNow().forEach(Runnable::run);
    }
}
