/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.api.StreamName;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Tracks the leases of open transactions, which expire unless renewed by a ping. Not persisted: a new partition owner
 * grants every open transaction a fresh lease, because it has no record of the pings that the previous owner
 * acknowledged.
 */
final class TransactionLeaseTracker {
    /** A transaction lease. Transaction IDs are unique within the partition. */
    record Lease(StreamName stream, UUID transaction, long expiresAtMillis) {}

    private final Map<UUID, Lease> byTransaction = new HashMap<>();
    private final TreeSet<Lease> byExpiry =
            new TreeSet<>(Comparator.comparingLong(Lease::expiresAtMillis).thenComparing(Lease::transaction));

    /** Sets or renews a lease. */
    void set(StreamName stream, UUID transaction, long expiresAtMillis) {
        remove(transaction);
        Lease lease = new Lease(stream, transaction, expiresAtMillis);
        byTransaction.put(transaction, lease);
        byExpiry.add(lease);
    }

    void remove(UUID transaction) {
        Lease lease = byTransaction.remove(transaction);
        if (lease != null) {
            byExpiry.remove(lease);
        }
    }

    /** Returns the expiry time of a transaction's lease, or 0 if it has no lease. */
    long expiryMillis(UUID transaction) {
        Lease lease = byTransaction.get(transaction);
        return lease == null ? 0 : lease.expiresAtMillis();
    }

    /** Returns the number of tracked leases. */
    int size() {
        return byExpiry.size();
    }

    /** Removes and returns up to {@code limit} expired leases. */
    List<Lease> takeExpired(long nowMillis, int limit) {
        List<Lease> expired = new ArrayList<>();
        while (expired.size() < limit && !byExpiry.isEmpty() && byExpiry.first().expiresAtMillis() <= nowMillis) {
            Lease first = byExpiry.first();
            remove(first.transaction());
            expired.add(first);
        }
        return expired;
    }
}
