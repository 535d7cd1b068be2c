/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.audit;

import io.headrace.codecs.flow.ByteBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A bounded queue of pending audit events, one line per event. Thread-safe. */
final class AuditQueue {
    private static final long MAX_BYTES = 4L << 20;

    private final ByteBudget budget = new ByteBudget(MAX_BYTES);
    private final Queue<String> lines = new ConcurrentLinkedQueue<>();

    /** Adds a line, or returns false if the queue is full. */
    boolean offer(String line) {
        return budget.tryReserve(line.length()) && lines.add(line);
    }

    /** Removes and returns all lines. They count against the capacity until {@link #release} is called. */
    List<String> drain() {
        List<String> all = new ArrayList<>();
        for (String line = lines.poll(); line != null; line = lines.poll()) {
            all.add(line);
        }
        return all;
    }

    /** Releases the capacity held by the given lines. */
    void release(List<String> drained) {
        budget.release(drained.stream().mapToLong(String::length).sum());
    }
}
