/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Partition logs on Apache BookKeeper. A log's state belongs to the loop of its partition: callbacks of the BookKeeper
 * and ZooKeeper clients hop there before they touch anything. Methods do not block unless their documentation says so.
 * Being unreadable is never a reason to delete anything.
 *
 * <p><b>A log is a chain of ledgers.</b> A frame is an entry; its entry id is its number minus that of the ledger's
 * first frame, always. The log's descriptor is one ZooKeeper node, changed by compare-and-set only: epoch, ledgers with
 * their first frames, truncation point, checkpoints. Each change has an attempt id, which tells a lost answer from a
 * lost race.
 *
 * <p><b>Taking over</b> ({@code LogOpening}): raise the epoch by compare-and-set, open the chain's ledgers with
 * BookKeeper's recovery, which fences the former owner, and add a fresh ledger. As a second defence, a log
 * acknowledges nothing unless ZooKeeper has recently confirmed its epoch ({@code OwnershipLease}).
 *
 * <p><b>Reading.</b> Frames that have left the partition's memory are read back a mebibyte at a time, or five on the
 * way to long-term storage.
 *
 * <p><b>Monitoring.</b> {@code BookieMonitor} reports missing replicas, on its own thread. {@code BookieSpace} polls free
 * disk space on the store's timer; while it is short, logs roll early and ask their partitions to truncate.
 *
 * <p>This package is not in the engine, because it opens sockets. Bookies for its tests are in
 * {@code persistence.ensemble}.
 */
@NullMarked
package io.headrace.persistence.bookkeeper;

import org.jspecify.annotations.NullMarked;
