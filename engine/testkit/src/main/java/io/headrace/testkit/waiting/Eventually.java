/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.waiting;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** Polls a condition on the caller's thread, first immediately and then at increasing intervals. */
public final class Eventually {
    private static final long MAX_POLL_INTERVAL_MILLIS = 50;

    private Eventually() {}

    /** Like {@link #eventually(Object, Callable)}, without a description. */
    public static void eventually(Callable<Boolean> condition) {
        eventually("condition not met", condition);
    }

    /**
     * Waits until {@code condition} is true.
     *
     * @param description included in the failure message and converted to a string only on failure; for example, a server
     *     whose {@code toString()} returns its log
     * @throws AssertionError at the hang limit, if the condition throws a checked exception, or if the thread is
     *     interrupted
     */
    public static void eventually(Object description, Callable<Boolean> condition) {
        long start = System.nanoTime();
        try {
            for (long checks = 1; !condition.call(); checks++) {
                if (System.nanoTime() - start > HANG_NANOS) {
                    throw new AssertionError("timed out after " + HANG_SECONDS + " seconds: " + description);
                }
                TimeUnit.MILLISECONDS.sleep(Math.min(checks, MAX_POLL_INTERVAL_MILLIS));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted: " + description, e);
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new AssertionError(description.toString(), e);
        }
    }
}
