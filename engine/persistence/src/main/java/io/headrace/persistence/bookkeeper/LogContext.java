/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.partition.Loop;
import java.util.Set;
import java.util.concurrent.Phaser;

/**
 * The store resources used by one log.
 *
 * @param open the logs that the store monitors for append timeouts
 * @param ending tracks pending ledger closes, with one party per ledger
 */
record LogContext(
        String partition,
        Loop loop,
        LogOptions options,
        DescriptorNodes nodes,
        Ledgers ledgers,
        BookieSpace space,
        Set<BookKeeperPartitionLog> open,
        Phaser ending) {

    BookKeeperPartitionLog register(BookKeeperPartitionLog log) {
        open.add(log);
        return log;
    }

    void unregister(BookKeeperPartitionLog log) {
        open.remove(log);
    }
}
