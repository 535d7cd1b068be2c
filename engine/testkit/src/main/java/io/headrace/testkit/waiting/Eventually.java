/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.waiting;

import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ConditionTimeoutException;

/** Polls a condition on the caller's thread, first immediately and then at increasing intervals. */
public final class Eventually {
    private static final long MAX_POLL_INTERVAL_MILLIS = 50;

    // Catching uncaught exceptions would replace the JVM's default handler, which servers and concurrent tests share.
    private static final ConditionFactory POLLING = Awaitility.await()
            .pollInSameThread()
            .dontCatchUncaughtExceptions()
            .pollDelay(Duration.ZERO)
            .pollInterval((checks, previous) -> Duration.ofMillis(Math.min(checks, MAX_POLL_INTERVAL_MILLIS)))
            .atMost(HANG_LIMIT);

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
        eventually(description, condition, Boolean::booleanValue);
    }

    /**
     * Like {@link #eventually(Object, Callable)}, but waits until {@code probe} returns a value that satisfies
     * {@code condition}, and returns that value. The failure message includes the last value.
     */
    public static <T> T eventually(Object description, Callable<T> probe, Predicate<? super T> condition) {
        AtomicReference<T> last = new AtomicReference<>();
        try {
            POLLING.until(() -> {
                T value = probe.call();
                last.set(value);
                boolean met = condition.test(value);
                // Awaitility sleeps through interrupts, which is how JUnit and executors stop a waiting thread.
                if (!met && Thread.interrupted()) {
                    throw new InterruptedException();
                }
                return met;
            });
            return Objects.requireNonNull(last.get());
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(
                    "timed out after " + HANG_SECONDS + " seconds with the value " + last + ": " + description, e);
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            // Awaitility rethrows checked exceptions without declaring them.
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw new AssertionError(description.toString(), e);
        }
    }
}
