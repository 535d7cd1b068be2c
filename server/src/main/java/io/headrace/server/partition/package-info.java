/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Counts, sizes, opens and closes a node's partitions. Opening storage may block; an open partition and its clock are
 * confined to one event loop.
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
package io.headrace.server.partition;

import org.jspecify.annotations.NullMarked;
