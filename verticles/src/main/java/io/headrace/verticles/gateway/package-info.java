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
 */
@NullMarked
package io.headrace.verticles.gateway;

import org.jspecify.annotations.NullMarked;
