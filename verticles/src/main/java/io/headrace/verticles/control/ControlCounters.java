/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.vertx.grpc.common.GrpcStatus;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Counts controller calls since startup. Thread-safe. */
public final class ControlCounters {
    private final LongAdder calls = new LongAdder();
    private final Map<GrpcStatus, LongAdder> failures = new ConcurrentHashMap<>();

    void recordCall() {
        calls.increment();
    }

    void recordFailure(GrpcStatus status) {
        failures.computeIfAbsent(status, key -> new LongAdder()).increment();
    }

    /** Returns the number of calls received. */
    public long calls() {
        return calls.sum();
    }

    /** Returns the number of calls that completed with a status other than OK, by status name. */
    public Map<String, Long> failures() {
        Map<String, Long> sums = new TreeMap<>();
        failures.forEach((status, count) -> sums.put(String.valueOf(status), count.sum()));
        return sums;
    }
}
