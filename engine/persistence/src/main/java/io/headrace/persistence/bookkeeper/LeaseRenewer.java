/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.zookeeper.KeeperException;

/**
 * Renews the {@link OwnershipLease} of all open logs with one ZooKeeper request.
 *
 * <p>Each lease watches its descriptor. On one connection, ZooKeeper delivers watch events and responses in the order of
 * its updates ("What ZooKeeper Guarantees about Watches" in the Programmer's Guide). If a sync completes and a watch has
 * not fired, a read after that sync would therefore have returned the same epoch. Thread-safe.
 */
final class LeaseRenewer {
    static final int RENEWALS_PER_LEASE = 4;

    private final ZooKeeperSession session;
    private final long intervalNanos;
    private final Set<OwnershipLease> leases = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isRenewing = new AtomicBoolean();
    private volatile long renewedAt = System.nanoTime();

    LeaseRenewer(ZooKeeperSession session, int leaseMillis) {
        this.session = session;
        this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(leaseMillis) / RENEWALS_PER_LEASE;
    }

    void add(OwnershipLease lease) {
        leases.add(lease);
    }

    void remove(OwnershipLease lease) {
        leases.remove(lease);
    }

    /** Identifies the current connection to ZooKeeper. */
    long connection() {
        return session.generation();
    }

    void renewIfDue() {
        long start = System.nanoTime();
        if (leases.isEmpty() || start - renewedAt < intervalNanos || !isRenewing.compareAndSet(false, true)) {
            return;
        }
        long connection = connection();
        session.client()
                .sync(LogDescriptorStore.ROOT, (code, path, context) -> onSynced(code, start, connection), null);
    }

    private void onSynced(int code, long start, long connection) {
        if (code == KeeperException.Code.OK.intValue() && connection == connection()) {
            renewedAt = start;
            leases.forEach(lease -> lease.onSynced(start, connection));
        }
        isRenewing.set(false);
    }
}
