/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Runs a cluster's bookies and ZooKeeper servers, at most one of each per process. The servers manage their own threads.
 * Starting and stopping block and must not be done on an event loop. This package is independent of partitions.
 *
 * <p>The servers are stock BookKeeper and ZooKeeper, configured for small machines ({@code BookieSettings}). Bookies
 * use {@code DbLedgerStorage}, which syncs entries before indexing them, so no acknowledged data is lost even if all
 * bookies lose power simultaneously. {@code KilledBookiesTest} verifies this. Entry logs bypass the page cache where the
 * file system allows it ({@code DirectEntryLogWriter}).
 *
 * <p>A bookie's disk is treated as untrusted after a restart. {@code GuardedLedgerStorage} suppresses "no such entry"
 * responses until {@code ReplicaVerifier} has compared the ledger with its other replicas, and
 * {@code MetadataRollbackCheck} prevents garbage collection based on stale ZooKeeper data. {@code BookieIntegrityChecker} owns
 * their threads. {@code AutoRecoverySupervisor} re-replicates the ledgers of lost bookies.
 *
 * <p>A directory may be a copy whose original is still running. {@code BookieLease} and {@code ResponseGate} let only one
 * process respond under a bookie ID, and {@code ZooKeeperIdentityCheck} ties a ZooKeeper server to its address.
 */
@NullMarked
package io.headrace.persistence.ensemble;

import org.jspecify.annotations.NullMarked;
