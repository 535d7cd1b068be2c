/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.LogException;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.zookeeper.KeeperException;

/** Ledgers that no log refers to any more, as after the rebuild of a partition. AutoRecovery keeps retrying those without a replica. */
public final class AbandonedLedgers {
    private AbandonedLedgers() {}

    /**
     * Deletes each ledger of a partition that is older than all ledgers of its current log. This is safe while nodes run, because a log only
     * adopts newly created ledgers. Blocks.
     *
     * @return the number of deleted ledgers
     * @throws LogException UNAVAILABLE if ZooKeeper fails
     */
    public static int delete(LogOptions options) throws InterruptedException {
        try (BookKeeperMetadata metadata = BookKeeperMetadata.connect(options)) {
            int deleted = 0;
            for (LedgerMetadata ledger : metadata.ledgers()) {
                List<Long> needed = Ledgers.isOfLog(ledger)
                        ? ReplicationReport.neededLedgers(metadata, Ledgers.partitionOf(ledger))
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
                    "cannot delete abandoned ledgers: " + e.getMessage() + ": try again",
                    e);
        }
    }
}
