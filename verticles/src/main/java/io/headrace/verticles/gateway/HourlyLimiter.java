/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.security.Principal;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Limits how often each principal does something within an hour of the clock. Thread-safe. */
final class HourlyLimiter {
    private final int limit;
    private final Map<String, Integer> counts = new HashMap<>();
    private long hour;

    HourlyLimiter(int limit) {
        this.limit = limit;
    }

    synchronized boolean tryAcquire(Principal principal, long nowMillis) {
        if (TimeUnit.MILLISECONDS.toHours(nowMillis) != hour) {
            hour = TimeUnit.MILLISECONDS.toHours(nowMillis);
            counts.clear();
        }
        return counts.merge(principal.id(), 1, Integer::sum) <= limit;
    }
}
