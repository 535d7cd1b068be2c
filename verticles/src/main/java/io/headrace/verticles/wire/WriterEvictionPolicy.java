/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.flow.BudgetOwner;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Selects the connection that an owner loses when its writers fill its share. The protocol cannot end a writer, so closed and
 * idle writers accumulate on connections that a single active one keeps open. Clients set up only their active writers again.
 * Closing the oldest connection therefore frees memory, whereas closing the newest would shut out new writers permanently.
 * Thread-safe.
 *
 * @param <C> the connection type
 */
final class WriterEvictionPolicy<C> {
    /** Closing a connection with less than this fraction of the average would gain little. */
    private static final int SMALL_CONNECTION_DIVISOR = 8;

    private final class OwnerWriters {
        /** The bytes of the writers on each connection, oldest connection first. */
        final Map<C, Long> connections = new LinkedHashMap<>();

        long total;

        @Nullable
        C victim;
    }

    private final Map<BudgetOwner, OwnerWriters> owners = new HashMap<>();

    synchronized void addWriter(BudgetOwner owner, C connection, long bytes) {
        OwnerWriters writers = owners.computeIfAbsent(owner, key -> new OwnerWriters());
        writers.connections.merge(connection, bytes, Long::sum);
        writers.total += bytes;
    }

    synchronized void removeConnection(BudgetOwner owner, C connection) {
        OwnerWriters writers = owners.get(owner);
        Long bytes = writers == null ? null : writers.connections.remove(connection);
        if (writers != null && bytes != null) {
            writers.total -= bytes;
            if (connection.equals(writers.victim)) {
                writers.victim = null;
            }
            if (writers.connections.isEmpty()) {
                owners.remove(owner);
            }
        }
    }

    /**
     * Returns the connection to close, which stays the same until it is removed.
     *
     * @return null if the owner's writers take less than {@code minBytes}
     */
    synchronized @Nullable C selectVictim(BudgetOwner owner, long minBytes) {
        OwnerWriters writers = owners.get(owner);
        if (writers == null || writers.total < minBytes) {
            return null;
        }
        if (writers.victim == null) {
            long small = writers.total / writers.connections.size() / SMALL_CONNECTION_DIVISOR;
            writers.victim = writers.connections.entrySet().stream()
                    .filter(entry -> entry.getValue() >= small)
                    .findFirst()
                    .orElseThrow()
                    .getKey();
        }
        return writers.victim;
    }
}
