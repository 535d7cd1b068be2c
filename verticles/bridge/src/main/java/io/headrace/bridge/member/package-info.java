/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Shares reader group members between remote workers. State is confined to the event loop of the bridge or gateway instance
 * that owns it.
 *
 * <p><b>Pools.</b> Workers with the same {@link io.headrace.bridge.member.PoolKey} share one regular member of the client, which
 * provides the session, the retries and the key order. Its {@code WorkerPool} runs on one node, and leases each delivery to a
 * worker that has asked for events. Gateways reach it through a {@link io.headrace.bridge.member.WorkerRouter}. Nodes need not agree
 * on that node: two pools are merely two members of the group.
 *
 * <p><b>Workers.</b> An HTTP worker's requests map directly to {@link io.headrace.bridge.member.WorkerCommand}s, and only a timeout
 * ends an unanswered lease. For a WebSocket or an event bus address, a {@link io.headrace.bridge.member.PeerMembership} turns
 * permits into fetches. Its {@code PoolConnection} also keeps a session in the pool, so that the leases end with the peer or its
 * gateway, and follows the pool to another node.
 *
 * <p><b>Key order.</b> The member offers one unfinished event per key. A worker may still be processing an event whose lease is in
 * doubt, so a reconnected worker gets its own events again, and an event is never leased twice at once by one pool.
 *
 * <p>Pools and connections reach time and other nodes only through {@code FeedLoop} and the router, so they run in a simulation.
 */
@NullMarked
package io.headrace.bridge.member;

import org.jspecify.annotations.NullMarked;
