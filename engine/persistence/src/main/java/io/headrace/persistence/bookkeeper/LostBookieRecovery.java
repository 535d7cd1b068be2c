/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.LogException;
import io.headrace.platform.DaemonThreads;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.net.BookieId;
import org.apache.zookeeper.KeeperException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Re-replicates the ledgers of a lost bookie immediately, without waiting for AutoRecovery. All methods block. */
public final class LostBookieRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(LostBookieRecovery.class);

    private static final long CONFIRM_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long POLL_MILLIS = 200;
    private static final int CONCURRENT_LEDGERS = 8;

    private LostBookieRecovery() {}

    /**
     * Declares a bookie lost and re-replicates its ledgers from the remaining replicas. Open ledgers are closed first,
     * which makes their owners continue in a new ledger.
     *
     * @param bookie the bookie ID
     * @param options the cluster's connection settings
     * @return the number of ledgers that are still under-replicated
     * @throws LogException UNAVAILABLE if the bookie's ledgers cannot be looked up
     */
    public static int recover(String bookie, LogOptions options) throws InterruptedException {
        Set<BookieId> lost = Set.of(BookieId.parse(bookie));
        try (BookKeeperMetadata metadata = BookKeeperMetadata.connect(options)) {
            // The bookie may have rejoined while another bookie's ledgers were being re-replicated.
            if (metadata.runningBookies().contains(bookie)) {
                return 0;
            }
            metadata.declareLost(bookie);
            awaitConfirmations(metadata);
            ClientConfiguration conf = BookKeeperLogStore.configuration(options);
            BookieRackMapping.configure(conf, BookieRackMapping.readZones(metadata));
            BookKeeperAdmin admin = new BookKeeperAdmin(conf);
            try {
                recoverAll(admin.getLedgersContainBookies(lost).keySet(), lost, admin);
                return admin.getLedgersContainBookies(lost).size();
            } finally {
                admin.close();
            }
        } catch (IOException | BKException | KeeperException e) {
            throw new LogException(
                    LogException.Kind.UNAVAILABLE,
                    "failed to look up the ledgers of " + bookie + ": " + e.getMessage() + "; try again",
                    e);
        }
    }

    /** Gives restarted bookies time to detect that they no longer need to wait for the lost bookie. */
    private static void awaitConfirmations(BookKeeperMetadata metadata)
            throws IOException, KeeperException, InterruptedException {
        long start = System.nanoTime();
        for (String bookie : metadata.runningBookies()) {
            while (System.nanoTime() - start < CONFIRM_TIMEOUT_NANOS
                    && BookieRecord.read(metadata.zooKeeper(), bookie)
                            .filter(record -> !record.unconfirmed().isEmpty())
                            .isPresent()) {
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
        }
    }

    private static void recoverAll(Set<Long> ledgers, Set<BookieId> lost, BookKeeperAdmin admin)
            throws InterruptedException {
        ExecutorService workers =
                Executors.newFixedThreadPool(CONCURRENT_LEDGERS, DaemonThreads.factory("ledger-recovery"));
        try {
            // A ledger whose task fails still names the lost bookie, and is counted afterwards.
            var unused = workers.invokeAll(ledgers.stream()
                    .<Callable<Long>>map(ledger -> () -> {
                        recover(ledger, lost, admin);
                        return ledger;
                    })
                    .toList());
        } finally {
            workers.shutdownNow();
        }
    }

    private static void recover(long ledger, Set<BookieId> lost, BookKeeperAdmin admin) throws InterruptedException {
        try {
            admin.openLedger(ledger).close();
            admin.recoverBookieData(ledger, lost, false, false);
        } catch (BKException.BKNoSuchLedgerExistsOnMetadataServerException e) {
            LOG.debug("Ledger {} has been deleted", ledger, e);
        } catch (BKException | RuntimeException e) {
            LOG.warn("Failed to re-replicate ledger {}: {}", ledger, e.getMessage());
        }
    }
}
