/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.client.Transaction;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks transactions awaiting commit on a server that does not support prepared transactions. The client renews their
 * leases until they complete.
 */
final class LeasedTransactionTracker {
    private static final Logger LOG = LoggerFactory.getLogger(LeasedTransactionTracker.class);

    private final Set<Transaction<byte[]>> pending = ConcurrentHashMap.newKeySet();

    void add(Transaction<byte[]> transaction) {
        pending.forEach(this::removeIfCompleted);
        pending.add(transaction);
    }

    private void removeIfCompleted(Transaction<byte[]> transaction) {
        var unused = transaction
                .status()
                .subscribe(
                        status -> {
                            if (status != Transaction.Status.OPEN && pending.remove(transaction)) {
                                release(transaction);
                            }
                        },
                        cause -> LOG.debug("Failed to get the status of transaction {}", transaction.id(), cause));
    }

    /** Stops renewing the leases. The transactions expire unless a job restored from the checkpoint commits them. */
    void close() {
        pending.forEach(LeasedTransactionTracker::release);
        pending.clear();
    }

    static void release(Transaction<byte[]> transaction) {
        var unused = transaction
                .release()
                .subscribe(
                        () -> {},
                        cause -> LOG.debug("Failed to release transaction because the client is closed", cause));
    }
}
