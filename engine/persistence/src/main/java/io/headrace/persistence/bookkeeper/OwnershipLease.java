/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.Callback;
import java.util.concurrent.TimeUnit;

/**
 * Tracks when ZooKeeper last confirmed that a log has no newer owner. Bookies can lose the fenced state of a deleted
 * ledger, so after a long pause an acknowledgement alone does not prove ownership. The lease lasts for one session
 * timeout from the start of a successful descriptor read. Confined to the owner's event loop.
 */
final class OwnershipLease {
    private static final int RENEWALS_PER_LEASE = 4;

    private final LogContext context;
    private final long epoch;
    private final long leaseNanos;
    private final Runnable onRenewed;
    private final Runnable onReplaced;
    private final long createdAt = System.nanoTime();
    private long confirmedAt;
    private boolean isRenewing;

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

    void renewIfDue() {
        long start = System.nanoTime();
        if (isRenewing || start - confirmedAt < leaseNanos / RENEWALS_PER_LEASE) {
            return;
        }
        isRenewing = true;
        context.nodes()
                .read(
                        context.partition(),
                        Callback.of(
                                stored -> context.loop()
                                        .execute(() -> complete(
                                                start, stored.descriptor().epoch())),
                                cause -> context.loop().execute(() -> isRenewing = false)));
    }

    private void complete(long start, long storedEpoch) {
        isRenewing = false;
        if (storedEpoch == epoch) {
            confirmedAt = start;
            onRenewed.run();
        } else {
            onReplaced.run();
        }
    }
}
