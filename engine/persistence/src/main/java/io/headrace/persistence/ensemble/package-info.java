/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Members of a cluster's ensembles, each in a process of its own: bookies and ZooKeeper servers. They run on threads of
 * their own. Starting and stopping block, so never do that on an event loop. Nothing here knows what a partition is.
 *
 * <p>They are BookKeeper's and ZooKeeper's own, with settings for small machines
 * ({@code BookieSettings}). A bookie's storage is {@code DbLedgerStorage}, which syncs entries before it writes their
 * index. So nothing that was acknowledged is lost if all bookies are killed at once: {@code KilledBookiesTest} does
 * that.
 *
 * <p>A bookie does not trust its disk after a restart. {@code GuardedLedgerStorage} withholds "no such entry" until
 * {@code ReplicaVerifier} has compared a ledger with its other replicas, and {@code MetadataRollbackCheck} keeps garbage
 * collection from acting on an outdated ZooKeeper. {@code BookieIntegrity} owns their threads. {@code AutoRecoverySupervisor}
 * restores the replicas of other bookies that are lost.
 */
@NullMarked
package io.headrace.persistence.ensemble;

import org.jspecify.annotations.NullMarked;
