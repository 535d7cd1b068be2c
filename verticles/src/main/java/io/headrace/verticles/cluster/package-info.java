/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Assigns partitions to cluster nodes. The targets are a function of the view, and each node's
 * {@link PartitionOwnershipManager} opens and closes the partitions assigned to that node. The stateful classes are confined to one event
 * loop each; views are immutable and can be used on any thread. Code in this package must not block.
 *
 * <p><b>Safety does not depend on this package:</b> it relies on log fencing and compare-and-set. A stale owner is
 * fenced when it writes, and its responses are held until a frame is committed. A node that cannot reach ZooKeeper
 * within the session timeout suspends its partitions, so that clients do not wait for it indefinitely. {@link RejoinGate}
 * lets it resume them if the outage affected all nodes.
 *
 * <ul>
 *   <li><b>Membership</b>: each live node has an ephemeral znode. A node that restarts after being killed closes its
 *       previous session, so that other nodes need not wait for the timeout.
 *   <li><b>Failure detection</b> ({@link FailureDetector}): each node registers the nodes that it cannot connect to.
 *       A node that a majority lists is evicted, and receives no partitions. A controller directs clients only to owners that respond.
 *   <li><b>Assignment</b>: {@link Placement} makes the first {@link PartitionAssignment} by hashing. Every node adapts
 *       the stored assignment to the live nodes ({@link AssignmentPlanner}), and one node stores the result
 *       ({@link AssignmentCoordinator}). A failover therefore needs no coordinator and moves no healthy partition.
 *   <li><b>Load balancing</b>: nodes send their {@link NodeLoad} to the coordinator over the event bus, and it stores
 *       the moves that {@link LoadBalancer} plans.
 *   <li><b>Ownership</b> is recorded in one ephemeral znode per partition. A node creates the znode before opening the
 *       partition and deletes it after closing the partition. A move is therefore a handover if both nodes are alive,
 *       and a failover with fencing if a session has expired or a node was evicted.
 *   <li><b>Handover</b>: the partition is first drained while it keeps serving. If checkpoint storage fails, the
 *       partition stays on its node for as long as that node runs, because the next owner could not read its state
 *       either. If only the local disk fails, the partition moves without a checkpoint.
 *   <li><b>Local disk failures</b> and corrupt checkpoints can prevent a node from opening a partition. The node then marks the partition as
 *       rejected in ZooKeeper, and placement reassigns it without moving any other partition. A serving partition is not rejected for a full disk: if all disks fill up at the same rate, moving partitions would turn a partial outage into a
 *       total one. A partition that all nodes reject is retried on its preferred node, and every few minutes on other
 *       nodes.
 *   <li><b>Faulty nodes</b>: a node that cannot write to the bookies, its disk or long-term storage registers a {@link NodeFault}
 *       and receives no partitions. If another node stays healthy, it also gives up its own ({@code EvacuationPolicy}).
 *   <li><b>Clients</b> can query any controller for the owner of a segment. A segment store rejects requests for
 *       segments that it does not own. A controller whose node has lost its session does not respond, and clients fail
 *       over to another controller.
 *   <li><b>The event bus</b> looks up nodes in the registry view ({@code ViewClusterManager}), and applications in
 *       an {@link ApplicationDirectory}.
 *   <li><b>Shared state</b>: all nodes share the log, and the data and checkpoints in long-term storage. A node does
 *       not start if its long-term storage differs from that of the first node, for example because it is not mounted.
 *   <li><b>Immutable metadata</b>: the first node permanently sets the partition count and the slot assignment
 *       ({@link ClusterMetadata}).
 * </ul>
 */
@NullMarked
package io.headrace.verticles.cluster;

import org.jspecify.annotations.NullMarked;
