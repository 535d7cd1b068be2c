/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Assembles the data API from the {@code http}, {@code socket} and {@code read} packages, and from the publishers, group
 * members and flow control that it shares with {@link io.headrace.bridge}.
 *
 * <p>Requests go through the reactive client, so browsers get the same
 * guarantees as applications and partitions are independent of the gateway. In these packages, "client" means the
 * reactive client and "peer" the remote end of a connection.
 *
 * <p>Each gateway instance owns its connections and their state on one event loop. The client has its own event loops,
 * and its results are dispatched to the instance's.
 * Code in these packages must not block, request more from the client than the peer has
 * requested, or send more than the socket can buffer. The client uses the in-process controller.
 *
 * <ul>
 *   <li><b>Subscriptions</b> share their reads; see {@link io.headrace.verticles.gateway.feed}.
 *   <li><b>Inbound flow control.</b> An instance's connections share one byte budget, in which owners take turns.
 *       An event's bytes are
 *       reserved before it is published. Waiting data stays in the socket: a request body, or the rest of a message
 *       after the first 64 KiB, is read only when there is capacity for all of it. A WebSocket is paused while one of
 *       its messages waits to be published, or while it has too many bytes in flight.
 *   <li><b>The console</b> ({@link io.headrace.verticles.gateway.ConsoleRoutes}) uses only public endpoints, so all its
 *       data is also available to applications. It stops polling while it is not visible, and renders stream content as
 *       text, never as markup.
 * </ul>
 */
@NullMarked
package io.headrace.verticles.gateway.data;

import org.jspecify.annotations.NullMarked;
