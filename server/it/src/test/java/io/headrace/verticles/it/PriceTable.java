/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** A database table that a group's handlers update, and whose upserts take time and can fail. Thread-safe. */
final class PriceTable {
    private static final int MAX_LATENCY_MILLIS = 10;

    final Map<String, String> rows = new ConcurrentHashMap<>();
    final AtomicInteger upserts = new AtomicInteger();
    final Map<String, Integer> upsertsByKey = new ConcurrentHashMap<>();
    final AtomicInteger failures = new AtomicInteger();
    final AtomicInteger inProgress = new AtomicInteger();
    final AtomicInteger maxInProgress = new AtomicInteger();

    /** The probability that an upsert fails. */
    volatile double failureRate;

    /** A product whose upserts always fail. */
    volatile String rejectedKey = "";

    CompletableFuture<Void> upsert(String key, String value) {
        maxInProgress.accumulateAndGet(inProgress.incrementAndGet(), Math::max);
        long latency = ThreadLocalRandom.current().nextInt(MAX_LATENCY_MILLIS);
        return CompletableFuture.runAsync(
                        () -> store(key, value),
                        CompletableFuture.delayedExecutor(latency, TimeUnit.MILLISECONDS, Runnable::run))
                .whenComplete((stored, error) -> inProgress.decrementAndGet());
    }

    private void store(String key, String value) {
        if (key.equals(rejectedKey) || ThreadLocalRandom.current().nextDouble() < failureRate) {
            failures.incrementAndGet();
            throw new IllegalStateException("the database is unavailable");
        }
        rows.put(key, value);
        upsertsByKey.merge(key, 1, Integer::sum);
        upserts.incrementAndGet();
    }
}
