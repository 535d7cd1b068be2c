/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.LogException;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.zookeeper.KeeperException;

/**
 * Deletes ledgers that are no longer referenced by any log, for example after a partition rebuild. Otherwise
 * AutoRecovery would keep retrying those that have no replica left.
 */
public final class AbandonedLedgerCleaner {
    private AbandonedLedgerCleaner() {}

    /**
     * Deletes each partition's ledgers that are older than every ledger in its current log. This is safe while nodes
     * are running, because a log only adopts newly created ledgers. This method blocks.
     *
     * @return the number of deleted ledgers
     * @throws LogException UNAVAILABLE if a ZooKeeper request fails
     */
    public static int delete(LogOptions options) throws InterruptedException {
        try (BookKeeperMetadata metadata = BookKeeperMetadata.connect(options)) {
            int deleted = 0;
            for (LedgerMetadata ledger : metadata.ledgers()) {
                List<Long> needed = LedgerClient.isLogLedger(ledger)
                        ? ReplicationReport.neededLedgers(metadata, LedgerClient.partitionOf(ledger))
                        : List.of();
                if (!needed.isEmpty() && ledger.getLedgerId() < Collections.min(needed)) {
                    metadata.client().deleteLedger(ledger.getLedgerId());
                    deleted++;
                }
            }
            return deleted;
        } catch (IOException | BKException | KeeperException e) {
            throw new LogException(
                    LogException.Kind.UNAVAILABLE,
                    "failed to delete abandoned ledgers: " + e.getMessage() + "; try again",
                    e);
        }
    }
}
