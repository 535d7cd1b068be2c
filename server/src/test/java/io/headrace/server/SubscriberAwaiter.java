/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import io.reactivex.rxjava3.subscribers.TestSubscriber;
import java.util.concurrent.TimeUnit;

/** Waits for a test subscriber's values. The built-in {@code awaitCount} times out after only five seconds. */
public final class SubscriberAwaiter {
    private SubscriberAwaiter() {}

    /** Waits until the subscriber has received {@code count} values or has terminated, and returns it. */
    public static <S extends TestSubscriber<?>> S await(S subscriber, int count) {
        long endNanos = System.nanoTime() + HANG_NANOS;
        try {
            while (subscriber.values().size() < count && !subscriber.await(10, TimeUnit.MILLISECONDS)) {
                if (System.nanoTime() > endNanos) {
                    throw new AssertionError(
                            "received only " + subscriber.values().size() + " of " + count + " values within "
                                    + HANG_SECONDS + " seconds");
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
        return subscriber;
    }
}
