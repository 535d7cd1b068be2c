/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The HTTP gateway: the JSON admin API for scopes and streams, and the web console. Handlers and partition reply
 * callbacks run on the request's event loop and must not block.
 *
 * <p>A node runs one {@link GatewayVerticle} per core, on event loops that partitions do not use. Each instance has its own
 * router, and a connection stays on one instance. State is handled in one of two ways:
 *
 * <ul>
 *   <li><b>Shared</b> if peers could tell the difference: the connection limit, sessions and quotas
 *       ({@link GatewaySecurity}), and producer ownership ({@link io.headrace.verticles.gateway.data.GatewayResources}).
 *   <li><b>Per instance</b> otherwise: feeds, cached writers, and an equal share of each byte budget. Budget callbacks and
 *       the eviction of stalled peers therefore never cross threads.
 * </ul>
 *
 * <p>A request passes through {@link CorsPolicy}, authentication, authorization and its route, in that order. URLs can
 * contain tickets, so log only their paths.
 *
 * <h2>Ending credentials</h2>
 *
 * <p>A presented ticket is checked against the current state of its subject and targets, and is refused if that is
 * unavailable. Concurrent requests share these reads ({@link SharedLookups}). A request that lasts is checked once more
 * when {@link PermissionWatcher} starts to watch it, which closes the gap between the two. After that it costs nothing
 * until one of these happens:
 *
 * <ul>
 *   <li><b>It expires.</b> Watches are sorted by expiry.
 *   <li><b>A security file changes.</b> All watches are tested, in memory.
 *   <li><b>Its session is logged out or its subject revoked.</b> Each node watches the {@link LogoutStore}. Every
 *       revocation raises the subject's entry, and a ticket carries the value that it was issued under, so their order does
 *       not depend on clocks.
 *   <li><b>A target is deleted.</b> {@link TicketTargetMonitor} asks each partition with watched targets for its recent
 *       deletions, and looks up only those. If the list is incomplete, as after a failover or in a rolling upgrade, it
 *       looks up all of that partition's targets.
 * </ul>
 */
@NullMarked
package io.headrace.verticles.gateway;

import org.jspecify.annotations.NullMarked;
