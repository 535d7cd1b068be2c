/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Partition logs on Apache BookKeeper. Log state is confined to the partition's event loop: BookKeeper and ZooKeeper
 * callbacks switch to that loop before accessing it. Methods do not block unless documented otherwise. Data is never
 * deleted just because it is unreadable.
 *
 * <p><b>A log is a chain of ledgers.</b> Each frame is one entry, and its entry ID is always the frame number minus the
 * ledger's first frame number. The log descriptor is a single znode that holds the epoch, the ledgers with their first
 * frame numbers, the truncation point and the checkpoints. It is updated only by compare-and-set. Each update carries
 * an attempt ID, which distinguishes a lost response from a lost race.
 *
 * <p><b>Acquiring ownership</b> ({@code BookKeeperLogOpener}). The new owner increments the epoch by compare-and-set, recovers
 * the ledgers in the chain, which fences the previous owner, and adds a new ledger. As a second safeguard, a log
 * acknowledges appends only if ZooKeeper has recently confirmed its epoch ({@code OwnershipLease}).
 *
 * <p><b>Compression.</b> A log compresses each frame on its event loop ({@code LedgerEntryFormat}).
 * Bookies, replica verification and re-replication treat
 * entries as opaque bytes. All limits and the rollover size count uncompressed bytes.
 *
 * <p><b>Protocol.</b> Clients use version 3 of BookKeeper's protocol. Version 2 copies less, but lacks features that
 * nodes rely on, such as probes. The {@code patch} package removes the copies from version 3 instead.
 *
 * <p><b>Reading.</b> Frames evicted from the partition's memory are read back in batches of 1 MiB, or 5 MiB when they
 * are moved to long-term storage.
 *
 * <p><b>Monitoring.</b> {@code BookieMonitor} detects missing replicas on a dedicated thread. {@code BookieSpaceMonitor} polls
 * free disk space on the store's timer thread; while space is low, logs roll over early and request truncation from
 * their partitions.
 *
 * <p><b>Bookie health.</b> {@code BookieProber} measures every bookie on its own thread. While an ensemble can be formed without
 * a slow or unresponsive bookie, that bookie is quarantined: {@code BookiePlacementPolicy} omits it from new ensembles, and
 * {@code BookieWriteInterceptor} makes existing ledgers replace it. A wrong verdict costs only an ensemble change.
 *
 * <p>This package is outside the engine because it performs network I/O. Its tests use the bookies from
 * {@code persistence.ensemble}.
 */
@NullMarked
package io.headrace.persistence.bookkeeper;

import org.jspecify.annotations.NullMarked;
