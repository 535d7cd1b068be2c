/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Events and tables over HTTP and WebSocket. Requests go through the reactive client, so browsers get the same
 * guarantees as applications and partitions are independent of the gateway. In this package, "client" means the
 * reactive client and "peer" the remote end of a connection.
 *
 * <p>Each gateway instance owns its connections and their state on one event loop. The client has its own event loops,
 * and its results are dispatched to the instance's.
 * Code in this package must not block, request more from the client than the peer has
 * requested, or send more than the socket can buffer. The client uses the in-process controller. A gateway without the
 * controller role runs a private controller on loopback, so that it depends on no other node.
 *
 * <ul>
 *   <li><b>Subscriptions</b> share their reads; see {@link io.headrace.verticles.gateway.feed}.
 *   <li><b>Pages and group members.</b> An {@code EventFlow} requests events while the peer has permits, in batches of
 *       about 128 KiB, or less if the connection has several subscriptions. It requests the next batch once the
 *       previous one has been written to the socket, so a stalled peer blocks only its own subscription.
 *   <li><b>Large events</b> would otherwise be held in memory once per subscriber. Each subscriber reserves capacity
 *       before fetching one ({@link LargeEventFetcher}) and releases it after sending. A peer that does not read the event
 *       within a few seconds while others are waiting is disconnected. Table entries are sent the same way.
 *   <li><b>Inbound flow control.</b> An instance's connections share one byte budget, in arrival order.
 *       An event's bytes are
 *       reserved before it is published. Waiting data stays in the socket: a request body, or the rest of a message
 *       after the first 64 KiB, is read only when there is capacity for all of it. A WebSocket is paused while one of
 *       its messages waits to be published, or while it has too many bytes in flight.
 *   <li><b>Writers</b> are per stream, not per connection. A writer leaves its event number in every segment that it
 *       writes to, which is too costly for each {@code curl} request.
 *   <li><b>Producers</b> use the client's numbered writers, and the gateway caches recently used ones. A producer is
 *       owned by the connection that used it last.
 *   <li><b>Reader group members</b> are regular readers of the client, which provides their sessions, retries and
 *       acknowledgement timeout, and replaces a member when its name is used again. The members of a dead node therefore
 *       expire without its help. The gateway adds only what concerns the connection: a member leaves when its peer
 *       goes silent ({@link PeerWatchdog}), or a few seconds after the connection closes.
 *   <li><b>The event bus bridge</b> ({@link BridgeVerticle}) uses the same publishers and group members, with its own
 *       instances on its own event loop.
 *   <li><b>The API specifications</b> ({@code openapi.json}, {@code asyncapi.json}) are maintained by hand. A test
 *       compares them with the routes and messages, and validates their examples.
 *   <li><b>The console</b> ({@link io.headrace.verticles.gateway.ConsoleRoutes}) uses only public endpoints, so all its
 *       data is also available to applications. It stops polling while it is not visible, and renders stream content as
 *       text, never as markup.
 * </ul>
 */
@NullMarked
package io.headrace.verticles.gateway.data;

import org.jspecify.annotations.NullMarked;
