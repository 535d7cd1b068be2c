/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.partition.Loop;
import io.headrace.tiering.compression.CompressionPolicy;
import java.util.Set;
import java.util.concurrent.Phaser;

/**
 * The store resources used by one log.
 *
 * @param openLogs the logs that the store monitors for append timeouts
 * @param pendingCloses tracks pending ledger closes, with one party per ledger
 */
record LogContext(
        String partition,
        Loop loop,
        LogOptions options,
        CompressionPolicy compression,
        LogDescriptorStore nodes,
        LedgerClient ledgers,
        BookieSpaceMonitor space,
        BookieProber bookies,
        LeaseRenewer leases,
        Set<BookKeeperPartitionLog> openLogs,
        Phaser pendingCloses) {

    BookKeeperPartitionLog register(BookKeeperPartitionLog log) {
        openLogs.add(log);
        return log;
    }

    void unregister(BookKeeperPartitionLog log) {
        openLogs.remove(log);
    }
}
