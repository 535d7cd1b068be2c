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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds out which quorums the logs of a cluster really use, whatever the settings say. */
public final class UsedQuorums {
    private static final Logger LOG = LoggerFactory.getLogger(UsedQuorums.class);

    /** How many of the newest ledgers to look at: other programs may use the same bookies. */
    private static final int LEDGERS = 1_000;

    private UsedQuorums() {}

    /**
     * Looks up the newest ledger of any log. Asks ZooKeeper only, and blocks.
     *
     * @param options of a cluster that has, or has had, a node
     * @return the same with the quorums of that ledger; empty if there is none, or it cannot be looked up
     */
    public static Optional<LogOptions> find(LogOptions options) throws InterruptedException {
        try {
            BookKeeper client = new BookKeeper(BookKeeperLogStore.configuration(options));
            try {
                return newest(client)
                        .map(ledger -> options.withQuorums(
                                ledger.getEnsembleSize(), ledger.getWriteQuorumSize(), ledger.getAckQuorumSize()));
            } finally {
                client.close();
            }
        } catch (IOException | BKException | ExecutionException e) {
            LOG.debug("The ledgers cannot be looked up", e);
            return Optional.empty();
        }
    }

    private static Optional<LedgerMetadata> newest(BookKeeper client)
            throws IOException, ExecutionException, InterruptedException {
        List<Long> ids = new ArrayList<>();
        new BookKeeperAdmin(client).listLedgers().forEach(ids::add);
        ids.sort(Collections.reverseOrder());
        for (long id : ids.subList(0, Math.min(LEDGERS, ids.size()))) {
            LedgerMetadata ledger = client.getLedgerMetadata(id).get();
            if (Ledgers.isOfLog(ledger)) {
                return Optional.of(ledger);
            }
        }
        return Optional.empty();
    }
}
