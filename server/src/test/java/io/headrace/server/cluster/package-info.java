/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Fault injection tests for multi-process clusters under load. Event, transaction, reader group and table workloads run during
 * the faults. Afterwards, all data must be consistent with the acknowledgements, and the table history must be linearizable.
 *
 * <p>{@code ObservedCluster} adds storage and observations to the testkit's {@code ProcessCluster}. In a {@code ProxyNetwork},
 * a {@code FaultCampaign} injects process and network faults ({@code Fault}) and storage faults ({@code DiskFaults},
 * {@code SharedStorageFaults}). In a {@code NamespaceNetwork}, it injects {@code MachineFaults}.
 *
 * <p>Faults are injected on the test thread; each workload has its own threads. {@code ClusterIT} runs a selection in the long
 * tier, and the soak tier has full campaigns; see docs/reference/fault-testing.md.
 */
@NullMarked
package io.headrace.server.cluster;

import org.jspecify.annotations.NullMarked;
