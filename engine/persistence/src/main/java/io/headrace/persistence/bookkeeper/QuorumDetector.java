/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.client.api.LedgerMetadata;
import org.apache.zookeeper.KeeperException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Detects the quorum sizes that a cluster's logs actually use, regardless of the configuration. */
public final class QuorumDetector {
    private static final Logger LOG = LoggerFactory.getLogger(QuorumDetector.class);

    /** Maximum number of recent ledgers to inspect. Some may belong to other applications sharing the bookies. */
    private static final int MAX_LEDGERS = 1_000;

    private QuorumDetector() {}

    /**
     * Reads the quorum sizes from the newest ledger of any log. Queries only ZooKeeper. This method blocks.
     *
     * @param options the options for a cluster in which at least one node has run
     * @return a copy of the options with that ledger's quorum sizes, or empty if no such ledger exists or the lookup
     *     fails
     */
    public static Optional<LogOptions> find(LogOptions options) throws InterruptedException {
        try {
            BookKeeper client =
                    BookKeeperClientFactory.connect(BookKeeperLogStore.configuration(options), options.zooKeeper());
            try {
                return findNewestLogLedger(client)
                        .map(ledger -> options.withQuorums(
                                ledger.getEnsembleSize(), ledger.getWriteQuorumSize(), ledger.getAckQuorumSize()));
            } finally {
                client.close();
            }
        } catch (IOException | BKException | KeeperException | ExecutionException e) {
            LOG.debug("Failed to look up ledgers", e);
            return Optional.empty();
        }
    }

    private static Optional<LedgerMetadata> findNewestLogLedger(BookKeeper client)
            throws IOException, ExecutionException, InterruptedException {
        List<Long> ids = new ArrayList<>();
        new BookKeeperAdmin(client).listLedgers().forEach(ids::add);
        ids.sort(Collections.reverseOrder());
        for (long id : ids.subList(0, Math.min(MAX_LEDGERS, ids.size()))) {
            LedgerMetadata ledger = client.getLedgerMetadata(id).get();
            if (LedgerClient.isLogLedger(ledger)) {
                return Optional.of(ledger);
            }
        }
        return Optional.empty();
    }
}
