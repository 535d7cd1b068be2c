/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Clusters of real processes, with traffic on and faults made: three ZooKeeper servers, three bookies and three nodes,
 * whose links can be cut or slowed one by one. Events, transactions, a group of readers and clients of a table run
 * while processes are killed, stopped for longer than their session, restarted, and cut off: from all others, in one
 * direction, from ZooKeeper or from other nodes. Then everything must add up, and the answers of the table must be
 * linearizable.
 *
 * <p>{@code FaultCampaign} adds storage faults ({@code DiskFaults}, {@code SharedStorageFaults}), overlapping faults, HDFS and further
 * clients. Faults are injected on the test's thread; each workload has its own threads. {@code ClusterIT} runs a selection with every build,
 * and whole campaigns with the profile {@code faults}: see benchmarks/FAULTS.md.
 */
@NullMarked
package io.headrace.server.cluster;

import org.jspecify.annotations.NullMarked;
