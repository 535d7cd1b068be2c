/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Fault injection tests for multi-process clusters under load. A cluster has three ZooKeeper servers, three bookies and
 * three nodes, whose links can be cut or delayed individually. Event, transaction, reader group and table workloads run
 * while processes are killed, suspended beyond their session timeout, restarted, or isolated (completely, in one
 * direction, from ZooKeeper, or from other nodes). Afterwards, all data must be consistent with the acknowledgements,
 * and the table history must be linearizable.
 *
 * <p>{@code FaultCampaign} adds storage faults ({@code DiskFaults}, {@code SharedStorageFaults}), overlapping faults,
 * HDFS and additional clients. Faults are injected on the test thread; each workload has its own threads.
 * {@code ClusterIT} runs a selection in the long tier, and full campaigns in the soak tier; see
 * docs/reference/fault-testing.md.
 */
@NullMarked
package io.headrace.server.cluster;

import org.jspecify.annotations.NullMarked;
