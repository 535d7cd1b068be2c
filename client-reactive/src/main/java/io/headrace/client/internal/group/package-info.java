/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
/**
 * The reader group implementation. Everything here runs on one event loop per member.
 *
 * <p><b>State.</b> All members share a {@link io.headrace.client.internal.group.GroupState}, which is modified only by
 * conditionally appended {@link io.headrace.client.internal.group.GroupRecord}s. The Pravega client rejects
 * unknown record types, so sessions and commits are expressed in the records that it already understands.
 *
 * <p><b>Sessions.</b> A member joins under a {@link io.headrace.client.internal.group.MemberId} that is never reused and
 * contains its session timeout. Each of its appends contains a heartbeat: an {@code UpdateDistance} record with a new
 * value. In between, it renews a lease in the memory of the state segment's owner, so an idle member writes nothing. It appends
 * heartbeats instead if the server keeps no leases, or if another member does not consult them. Each member watches its
 * successor with a {@code SessionMonitor}, and removes it once both have been silent for the timeout. A member writes only if
 * its ID is still in the state, which fences a zombie. It also stops delivering events before any observer can remove it; see
 * {@code MemberLease}.
 *
 * <p><b>Commits.</b> A {@code PassCheckpoint} record for a checkpoint that does not exist only updates the member's
 * offsets. Members use it to store their position, at which the next owner of a segment resumes. An additional
 * revision, which other clients skip, holds the {@link io.headrace.client.internal.group.SegmentProgress} beyond that
 * position. Every acquisition clears it, and only a member that honors it stores it again.
 *
 * <p><b>Members.</b> The members on one event loop share a {@code GroupReplica}, which follows the state with a waiting
 * read. A {@link io.headrace.client.internal.group.GroupMember} reacts to it, and writes all due changes
 * in one append. Its {@link io.headrace.client.internal.group.EventDispatcher} delivers the events and decides when they
 * count as processed: on acknowledgement ({@code DeliveryDispatcher}, with the pure {@code DeliveryWindow}) or at a
 * checkpoint ({@code CheckpointDispatcher}). A segment is released or completed only when none of its events is being
 * processed, which preserves key order through rebalancing and scaling. {@code EarlySuccessors} describes how the other keys
 * continue in the meantime.
 *
 * <p><b>Stops and resets.</b> Handlers may run on another thread, so {@code PendingDelivery} checks the consumer's state
 * and the lease when a call starts. {@code RunningConsumer} drains the calls, and {@code GroupResetter} describes resets.
 *
 * <p><b>Dead letters.</b> A replay writes nothing to any stream. It adds a {@link io.headrace.client.internal.group.Replay} to
 * the group's state, and the {@code ReplayTracker} of the member that owns the key reads the letter.
 *
 * <p><b>Exactly-once output.</b> {@link io.headrace.client.internal.group.OutputCommitter} describes the two-phase
 * commit of a member's position and its output.
 *
 * <p>Members and dispatchers reach time and I/O only through {@code GroupEnvironment}, {@code SegmentSource} and
 * {@code OutputTransactions}, so the same code runs in a seeded simulation.
 */
@NullMarked
package io.headrace.client.internal.group;

import org.jspecify.annotations.NullMarked;
