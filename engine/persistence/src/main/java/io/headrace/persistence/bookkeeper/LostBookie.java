/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.LogException;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.net.BookieId;
import org.apache.zookeeper.KeeperException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Re-replicates the ledgers of a lost bookie at once, without waiting for AutoRecovery. Blocks. */
public final class LostBookie {
    private static final Logger LOG = LoggerFactory.getLogger(LostBookie.class);

    private static final long CONFIRM_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long POLL_MILLIS = 200;

    private LostBookie() {}

    /**
     * Declares a bookie lost, and copies its ledgers from the other replicas. An open ledger is closed first, after which its
     * partition reopens with a new one.
     *
     * @param bookie its name
     * @param options where the cluster's bookies are, and in which racks; without racks, those of the nodes are used
     * @return how many ledgers still lack a copy
     * @throws LogException UNAVAILABLE if the bookie's ledgers cannot be looked up
     */
    public static int recover(String bookie, LogOptions options) throws InterruptedException {
        Set<BookieId> lost = Set.of(BookieId.parse(bookie));
        try (BookKeeperMetadata metadata = BookKeeperMetadata.connect(options)) {
            // It may have returned while the ledgers of another bookie were copied.
            if (metadata.runningBookies().contains(bookie)) {
                return 0;
            }
            metadata.declareLost(bookie);
            awaitConfirmations(metadata);
            ClientConfiguration conf = BookKeeperLogStore.configuration(
                    options.bookieRacks().isEmpty() ? options.withRacks(BookieRacks.published(metadata)) : options);
            // Otherwise many reads would ask the lost bookie first.
            conf.setReorderReadSequenceEnabled(true);
            BookKeeperAdmin admin = new BookKeeperAdmin(conf);
            try {
                for (long ledger : admin.getLedgersContainBookies(lost).keySet()) {
                    recover(ledger, lost, admin);
                }
                return admin.getLedgersContainBookies(lost).size();
            } finally {
                admin.close();
            }
        } catch (IOException | BKException | KeeperException e) {
            throw new LogException(
                    LogException.Kind.UNAVAILABLE,
                    "the ledgers of " + bookie + " cannot be looked up: " + e.getMessage() + ": try again",
                    e);
        }
    }

    /** Gives restarted bookies time to notice that they need not wait for the lost one. */
    private static void awaitConfirmations(BookKeeperMetadata metadata)
            throws IOException, KeeperException, InterruptedException {
        long start = System.nanoTime();
        for (String bookie : metadata.runningBookies()) {
            while (System.nanoTime() - start < CONFIRM_NANOS
                    && BookieRecord.read(metadata.zooKeeper(), bookie)
                            .filter(record -> !record.unconfirmed().isEmpty())
                            .isPresent()) {
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
        }
    }

    private static void recover(long ledger, Set<BookieId> lost, BookKeeperAdmin admin) throws InterruptedException {
        try {
            admin.openLedger(ledger).close();
            admin.recoverBookieData(ledger, lost, false, false);
        } catch (BKException.BKNoSuchLedgerExistsOnMetadataServerException e) {
            LOG.debug("Ledger {} has been deleted", ledger, e);
        } catch (BKException e) {
            LOG.warn("Ledger {} was not copied: {}", ledger, e.getMessage());
        }
    }
}
