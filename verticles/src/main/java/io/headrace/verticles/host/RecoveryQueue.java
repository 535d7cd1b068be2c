/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.host;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Limits the concurrent recoveries on one event loop, and starts partitions with waiting clients first. After a
 * failover, those clients would otherwise wait for dozens of idle partitions. Confined to that loop.
 */
final class RecoveryQueue {
    /** The limit for partitions with waiting clients, and for the others while no client waits. */
    private static final int MAX_CONCURRENT = 4;

    /** After this time a recovery no longer counts against the limits, so that a stuck one cannot block the others. */
    private static final Duration SLOT_TIMEOUT = Duration.ofSeconds(2);

    private final Duration reconnectTime;
    private final List<HostedPartition<?, ?>> queued = new ArrayList<>();
    private final List<HostedPartition<?, ?>> recovering = new ArrayList<>();

    /** @param reconnectMillis see {@link HostOptions#reconnectMillis} */
    RecoveryQueue(long reconnectMillis) {
        this.reconnectTime = Duration.ofMillis(reconnectMillis);
    }

    void add(HostedPartition<?, ?> partition) {
        queued.add(partition);
        advance();
    }

    /** Starts recoveries in free slots. Called periodically, when a recovery completes, and when a client starts to wait. */
    void advance() {
        queued.removeIf(partition -> !partition.isActive());
        recovering.removeIf(partition -> partition.state() != HostedPartition.State.OPENING
                || partition.failure().isPresent()
                || partition.openingTime().compareTo(SLOT_TIMEOUT) > 0);
        for (HostedPartition<?, ?> next = select(); next != null; next = select()) {
            queued.remove(next);
            recovering.add(next);
            next.open();
        }
    }

    private @Nullable HostedPartition<?, ?> select() {
        if (queued.isEmpty()) {
            return null;
        }
        long urgent =
                recovering.stream().filter(HostedPartition::hasQueuedCommands).count();
        for (HostedPartition<?, ?> partition : queued) {
            if (partition.hasQueuedCommands()) {
                return urgent < MAX_CONCURRENT ? partition : null;
            }
        }
        HostedPartition<?, ?> oldest = queued.get(0);
        boolean mayDelayClients = urgent > 0 || oldest.openingTime().compareTo(reconnectTime) < 0;
        return recovering.size() < (mayDelayClients ? 1 : MAX_CONCURRENT) ? oldest : null;
    }
}
