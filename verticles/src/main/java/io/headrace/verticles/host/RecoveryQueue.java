/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.host;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Limits the concurrent recoveries on one event loop, and starts partitions with waiting clients first. After a
 * failover, those clients would otherwise wait for dozens of idle partitions. Confined to that loop.
 */
final class RecoveryQueue {
    static final int MAX_CONCURRENT = 4;

    /** After this time a recovery no longer counts against the limit, so that a stuck one cannot block the others. */
    private static final Duration SLOT_TIMEOUT = Duration.ofSeconds(1);

    private final List<HostedPartition<?, ?>> queued = new ArrayList<>();
    private final List<HostedPartition<?, ?>> recovering = new ArrayList<>();

    void add(HostedPartition<?, ?> partition) {
        queued.add(partition);
        advance();
    }

    /** Starts recoveries in free slots. Must be called periodically, and should be called when a recovery completes. */
    void advance() {
        queued.removeIf(partition -> !partition.isActive());
        recovering.removeIf(partition -> partition.state() != HostedPartition.State.OPENING
                || partition.failure().isPresent()
                || partition.openingTime().compareTo(SLOT_TIMEOUT) > 0);
        while (!queued.isEmpty() && recovering.size() < MAX_CONCURRENT) {
            HostedPartition<?, ?> next = queued.stream()
                    .filter(HostedPartition::hasQueuedCommands)
                    .findFirst()
                    .orElse(queued.get(0));
            queued.remove(next);
            recovering.add(next);
            next.open();
        }
    }
}
