/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Server wiring: {@code StandaloneServer} runs a standalone server and {@code ClusterNode} a cluster member. Both are built
 * from {@code NodePartitions}, {@code ServerSecurity}, {@code Listeners} and the {@code storage} and {@code ports}
 * packages.
 *
 * <p><b>Startup.</b> A standalone server runs its storage in-process and owns all partitions. A cluster node discovers
 * bookies and other nodes through ZooKeeper, and owns the partitions that placement assigns to it. Once all partitions
 * are serving, the listeners accept clients and the server prints {@code READY}. {@code ClusterMonitor} probes the event
 * buses of the other nodes every few seconds.
 *
 * <p>Startup and shutdown run on threads that may block. The HTTP listener ({@code HealthServer}) runs on event loops
 * and must not block. It responds before the other listeners do, because it reports readiness.
 *
 * <p><b>Clocks.</b> Safety does not depend on synchronized clocks: ZooKeeper sessions and fencing determine ownership,
 * and log positions determine order. However, some timestamps are compared with those of a previous owner, so clock
 * skew affects the transaction lifetime (leases restart with each owner), the retention of transaction outcomes,
 * time-based retention, and the timeout after which an idle writer stops holding back watermarks. S3 rejects requests
 * at a skew of 15 minutes. Each cluster node compares its clock with ZooKeeper's and reports a skew of more than five
 * seconds. If the wall clock is set back, partition time advances at half speed until the wall clock catches up
 * ({@code SteadyClock}).
 */
@NullMarked
package io.headrace.server.node;

import org.jspecify.annotations.NullMarked;
