/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.runner.HangLimit.HANG_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/** A continuous client workload whose results are verified at the end of a test. */
abstract class Workload {
    private final String name;
    private final int progressThreshold;
    private final int clients;
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicReference<Throwable> fatalError = new AtomicReference<>();
    private final AtomicLong successes = new AtomicLong();
    private final AtomicInteger consecutiveFailures = new AtomicInteger();
    private final AtomicInteger maxConsecutiveFailures = new AtomicInteger();
    private final AtomicLong lastNanos = new AtomicLong(System.nanoTime());
    private final AtomicLong longestPause = new AtomicLong();
    private volatile boolean stopped;
    private int slowdown = 1;

    /**
     * Creates a workload without starting it.
     *
     * @param progressThreshold the number of successes that proves progress on all segments
     * @param clients the number of concurrent clients
     */
    Workload(String name, int progressThreshold, int clients) {
        this.name = name;
        this.progressThreshold = progressThreshold;
        this.clients = clients;
    }

    interface Work {
        void run() throws Exception;
    }

    /** Starts the workload, calling {@link #run} once per thread. */
    abstract void start();

    /** Verifies the results. Called once, after all threads have exited. */
    abstract void check() throws Exception;

    final void run(Work work) {
        Thread thread = new Thread(
                () -> {
                    try {
                        work.run();
                    } catch (Throwable e) {
                        recordFatalError(e);
                    }
                },
                name);
        thread.setDaemon(true);
        threads.add(thread);
        thread.start();
    }

    /** Signals the threads to stop. */
    final void stop() {
        stopped = true;
    }

    final boolean isStopped() {
        return stopped;
    }

    final void awaitTermination() throws InterruptedException {
        for (Thread thread : threads) {
            thread.join(HANG_MILLIS);
            assertThat(thread.isAlive()).as("%s is still running", name).isFalse();
        }
        assertNoFatalError();
    }

    /** Divides the rate by {@code factor}. Call before {@link #start}. */
    final void slowDown(int factor) {
        slowdown = factor;
    }

    /** Scales a number of operations to the rate. */
    final int scaled(int operations) {
        return Math.max(2, operations / slowdown);
    }

    /** Limits the rate: waits {@code millis} at the full rate, and proportionally longer at a lower one. */
    final void throttle(long millis) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis * slowdown));
    }

    final void recordSuccess() {
        successes.incrementAndGet();
        consecutiveFailures.set(0);
        long now = System.nanoTime();
        longestPause.accumulateAndGet(now - lastNanos.getAndSet(now), Math::max);
    }

    /** Records a tolerated failure: the operation was not applied, or its outcome is unknown. */
    final void recordFailure() {
        maxConsecutiveFailures.accumulateAndGet(consecutiveFailures.incrementAndGet(), Math::max);
    }

    /** Records a fatal error, which fails the test. */
    final void recordFatalError(Throwable cause) {
        fatalError.compareAndSet(null, cause);
    }

    final void assertNoFatalError() {
        Throwable cause = fatalError.get();
        if (cause != null) {
            throw new AssertionError(name, cause);
        }
    }

    final String name() {
        return name;
    }

    final long successes() {
        return successes.get();
    }

    /** Returns the success count that the workload must reach to prove progress. */
    final long progressTarget() {
        return successes.get() + scaled(progressThreshold);
    }

    /** Resets the failure and pause statistics. */
    final void resetStats() {
        consecutiveFailures.set(0);
        maxConsecutiveFailures.set(0);
        longestPause.set(0);
        lastNanos.set(System.nanoTime());
    }

    /** Returns whether a retry has failed since {@link #resetStats()}. */
    final boolean hasFailedTwice() {
        return maxConsecutiveFailures.get() > clients;
    }

    /** Returns the longest interval between two successes since {@link #resetStats()}, in milliseconds. */
    final long longestPauseMillis() {
        return TimeUnit.NANOSECONDS.toMillis(Math.max(longestPause.get(), System.nanoTime() - lastNanos.get()));
    }
}
