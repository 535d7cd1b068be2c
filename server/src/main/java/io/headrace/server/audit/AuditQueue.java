/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.audit;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A bounded queue of pending audit events, one line per event. One owner cannot fill it. Thread-safe. */
final class AuditQueue {
    private static final long MAX_BYTES = 4L << 20;

    /** An encoded event, and the client that has caused it. */
    record Line(BudgetOwner owner, String json) {}

    private final ByteBudget budget = new ByteBudget(MAX_BYTES);
    private final Queue<Line> lines = new ConcurrentLinkedQueue<>();

    /** Adds a line, or returns false if its owner's share is full. */
    boolean offer(Line line) {
        return budget.shareOf(line.owner).tryReserve(line.json.length()) && lines.add(line);
    }

    /** Removes and returns all lines. They count against the capacity until {@link #release} is called. */
    List<Line> drain() {
        List<Line> all = new ArrayList<>();
        for (Line line = lines.poll(); line != null; line = lines.poll()) {
            all.add(line);
        }
        return all;
    }

    /** Releases the capacity held by the given lines. */
    void release(List<Line> drained) {
        drained.forEach(line -> budget.shareOf(line.owner).release(line.json.length()));
    }
}
