/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.Callback;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.Watcher;

/**
 * Tracks when ZooKeeper last confirmed that a log has no newer owner. Bookies can lose the fenced state of a deleted
 * ledger, so after a long pause an acknowledgement alone does not prove ownership. The lease lasts for one session
 * timeout from the start of a successful descriptor read, or of a sync by the {@link LeaseRenewer}.
 *
 * <p>ZooKeeper's event thread extends the lease. All other methods, and both callbacks, run on the owner's event loop.
 */
final class OwnershipLease {
    private static final long NOT_WATCHED = -1;

    private final LogContext context;
    private final long epoch;
    private final long leaseNanos;
    private final Runnable onRenewed;
    private final Runnable onReplaced;
    private final long createdAt = System.nanoTime();
    private volatile long confirmedAt;
    private volatile boolean isReading;

    /** The connection on which the descriptor had this epoch and has not changed since. */
    private volatile long watchedOn = NOT_WATCHED;

    private final Watcher watcher = event -> watchedOn = NOT_WATCHED;

    /** Creates an expired lease. */
    OwnershipLease(LogContext context, long epoch, Runnable onRenewed, Runnable onReplaced) {
        this.context = context;
        this.epoch = epoch;
        this.leaseNanos = TimeUnit.MILLISECONDS.toNanos(context.options().sessionMillis());
        this.onRenewed = onRenewed;
        this.onReplaced = onReplaced;
        this.confirmedAt = System.nanoTime() - leaseNanos;
    }

    boolean isValid() {
        return System.nanoTime() - confirmedAt < leaseNanos;
    }

    /**
     * Returns whether the leases of all previous owners have expired, provided that they use the same session timeout.
     * An evicted node loses its logs while its leases are still valid.
     */
    boolean havePredecessorsExpired() {
        return epoch == 1 || System.nanoTime() - createdAt >= leaseNanos;
    }

    /** Returns whether no change of the descriptor is known since it last had this epoch. */
    boolean isWatched() {
        return watchedOn == context.leases().connection();
    }

    /** Reads and watches the descriptor if a renewal is due and the {@link LeaseRenewer} cannot provide it. */
    void renewIfDue() {
        if (!isWatched() && System.nanoTime() - confirmedAt >= leaseNanos / LeaseRenewer.RENEWALS_PER_LEASE) {
            renew();
        }
    }

    /** Reads and watches the descriptor, unless a read is in flight. A successful read runs one of the callbacks. */
    void renew() {
        if (isReading) {
            return;
        }
        isReading = true;
        long start = System.nanoTime();
        long connection = context.leases().connection();
        context.nodes()
                .read(
                        context.partition(),
                        watcher,
                        Callback.of(
                                stored -> onRead(
                                        start, connection, stored.descriptor().epoch()),
                                cause -> isReading = false));
    }

    private void onRead(long start, long connection, long storedEpoch) {
        watchedOn = storedEpoch == epoch ? connection : NOT_WATCHED;
        onSynced(start, connection);
        isReading = false;
        context.loop().execute(storedEpoch == epoch ? onRenewed : onReplaced);
    }

    /** Extends the lease if the descriptor is watched on the connection that has completed a sync. */
    void onSynced(long start, long connection) {
        if (watchedOn == connection && start - confirmedAt > 0) {
            confirmedAt = start;
        }
    }
}
