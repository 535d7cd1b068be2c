/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.platform.DaemonThreads;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A small thread pool with a bounded queue, for slow tasks. */
final class FairWorkerPool implements AutoCloseable {
    private static final int MAX_QUEUED = 1000;
    private static final int MAX_QUEUED_PER_NAME = 100;
    private static final int IDLE_SECONDS = 10;

    private final ThreadPoolExecutor threads;

    /** Queued tasks by name, in round-robin order. Guarded by its own monitor. */
    private final Map<String, Queue<Runnable>> waiting = new LinkedHashMap<>();

    FairWorkerPool(String name, int count) {
        threads = new ThreadPoolExecutor(
                count,
                count,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                DaemonThreads.factory(name),
                new ThreadPoolExecutor.DiscardPolicy());
        threads.allowCoreThreadTimeOut(true);
    }

    /** Submits a task. The result fails with {@link LoginFailedException} if the queue is full. */
    <T> CompletionStage<T> run(Callable<T> task) {
        return run("", MAX_QUEUED, task);
    }

    /**
     * Submits a task that is scheduled round-robin by name, so that a flood of tasks for one name cannot starve the
     * others.
     */
    <T> CompletionStage<T> run(String name, Callable<T> task) {
        return run(name, MAX_QUEUED_PER_NAME, task);
    }

    private <T> CompletionStage<T> run(String name, int limit, Callable<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        boolean isAdded = add(name, limit, () -> {
            try {
                result.complete(task.call());
            } catch (Exception e) {
                result.completeExceptionally(e);
            }
        });
        if (isAdded) {
            threads.execute(() -> next().run());
        } else {
            result.completeExceptionally(new LoginFailedException(
                    LoginFailedException.Reason.BUSY, "too many concurrent logins; retry later"));
        }
        return result;
    }

    private boolean add(String name, int limit, Runnable task) {
        synchronized (waiting) {
            int total = waiting.values().stream().mapToInt(Queue::size).sum();
            Queue<Runnable> queue = waiting.getOrDefault(name, new ArrayDeque<>());
            boolean hasCapacity = total < MAX_QUEUED && queue.size() < limit;
            if (hasCapacity) {
                queue.add(task);
                waiting.putIfAbsent(name, queue);
            }
            return hasCapacity;
        }
    }

    private Runnable next() {
        synchronized (waiting) {
            Iterator<Map.Entry<String, Queue<Runnable>>> first =
                    waiting.entrySet().iterator();
            Map.Entry<String, Queue<Runnable>> entry = first.next();
            first.remove();
            Runnable task = entry.getValue().remove();
            if (!entry.getValue().isEmpty()) {
                waiting.put(entry.getKey(), entry.getValue());
            }
            return task;
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
