/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The budget for events that are larger than a lane's share of the read-ahead. Without it each of thousands of lanes would hold most of
 * such an event. Lanes reserve in the order in which they ask; one alone may have more than the budget. On the loop.
 *
 * @param <L> a lane
 */
final class EventBudget<L> {
    private final int budgetBytes;
    private final Consumer<L> whenGranted;
    private final Map<L, Integer> waiting = new LinkedHashMap<>();
    private final Map<L, Integer> reserved = new HashMap<>();
    private long reservedBytes;

    /** @param whenGranted is told that a lane may fetch more of its event; it must not call back */
    EventBudget(int budgetBytes, Consumer<L> whenGranted) {
        this.budgetBytes = budgetBytes;
        this.whenGranted = whenGranted;
    }

    /** A lane needs more of an event that has so many bytes. */
    void reserve(L lane, int bytes) {
        if (reserved.containsKey(lane)) {
            whenGranted.accept(lane);
        } else {
            waiting.put(lane, bytes);
            serve();
        }
    }

    boolean isReserved(L lane) {
        return reserved.containsKey(lane);
    }

    /** A lane has emitted its event, or will not for the time being. */
    void release(L lane) {
        if (reserved.isEmpty()) {
            return; // then nobody waits either
        }
        waiting.remove(lane);
        Integer bytes = reserved.remove(lane);
        reservedBytes -= bytes == null ? 0 : bytes;
        serve();
    }

    private void serve() {
        var lanes = waiting.entrySet().iterator();
        while (lanes.hasNext()) {
            Map.Entry<L, Integer> next = lanes.next();
            L lane = next.getKey();
            int bytes = next.getValue();
            if (!reserved.isEmpty() && reservedBytes + bytes > budgetBytes) {
                return;
            }
            lanes.remove();
            reserved.put(lane, bytes);
            reservedBytes += bytes;
            whenGranted.accept(lane);
        }
    }
}
