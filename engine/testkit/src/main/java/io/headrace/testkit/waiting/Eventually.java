/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.waiting;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** Waits until a condition holds. It is checked on the caller's thread: at once, and then less and less often. */
public final class Eventually {
    /** So long that only a fault exceeds it, however busy the machine is. */
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    private static final long LONGEST_PAUSE_MILLIS = 50;

    private Eventually() {}

    /** As {@link #eventually(Object, Callable)}, where the line of the test says enough. */
    public static void eventually(Callable<Boolean> condition) {
        eventually("the condition holds", condition);
    }

    /**
     * Returns when {@code condition} is true.
     *
     * @param what for the message of a failure, and only then made a text; may be a server that has its log as its text
     * @throws AssertionError after five minutes, at a checked exception of the condition, or if the thread is interrupted
     */
    public static void eventually(Object what, Callable<Boolean> condition) {
        long start = System.nanoTime();
        try {
            for (long checks = 1; !condition.call(); checks++) {
                if (System.nanoTime() - start > PATIENCE.toNanos()) {
                    throw new AssertionError("waited in vain for " + PATIENCE.toMinutes() + " minutes: " + what);
                }
                TimeUnit.MILLISECONDS.sleep(Math.min(checks, LONGEST_PAUSE_MILLIS));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted: " + what, e);
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new AssertionError(what.toString(), e);
        }
    }
}
