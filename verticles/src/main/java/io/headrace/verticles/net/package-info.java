/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Connection handling shared by all listeners: connection limits, eviction of slow peers, TLS, rate-limited logging and
 * reachability probes. Classes are thread-safe unless documented otherwise, and never block.
 *
 * <h2>Memory limits</h2>
 *
 * <p>Data received from peers or waiting to be sent to them counts against a
 * {@link io.headrace.codecs.flow.ByteBudget}. The table lists all budgets, so the sum of their limits bounds the memory
 * that peers can occupy in a process:
 *
 * <table> <caption>Budgets</caption>
 *   <tr><th>Owner</th><th>Covers</th><th>Behavior when full</th></tr>
 *   <tr><td>{@code WireNode}</td><td>in-flight segment store appends and requests</td> <td>all segment store
 *       connections are paused</td></tr>
 *   <tr><td>{@code WireNode}</td><td>partial frames</td> <td>connections with a partial frame are read one at a time;
 *       stalled peers are disconnected</td></tr>
 *   <tr><td>{@code WireNode}</td><td>unsent segment store replies</td> <td>reads return less data, encoding is
 *       deferred; stalled peers are disconnected</td></tr>
 *   <tr><td>{@code InFlightCallLimiter}</td><td>controller calls</td> <td>connections that exceed their share are
 *       closed</td></tr>
 *   <tr><td>{@code ControlConnectionManager}</td><td>unsent controller responses</td> <td>the slowest peer is disconnected</td></tr>
 *   <tr><td>{@code HealthServer}</td><td>all unsent data on the HTTP port</td> <td>the slowest peer is
 *       disconnected</td></tr>
 *   <tr><td>{@code DataApi}</td><td>events published over HTTP</td> <td>sockets are paused</td></tr>
 *   <tr><td>{@code RequestBodyReader}, {@code DataApi}</td><td>incoming request bodies and large messages</td> <td>sockets
 *       are paused</td></tr>
 *   <tr><td>{@code DataApi}, {@code TableRoutes}</td><td>large events, table entries, and pages of either</td>
 *       <td>fetching is deferred; the slowest peer is disconnected</td></tr>
 *   <tr><td>{@code PendingCommandQueue}</td><td>commands for one partition that is opening</td> <td>commands are
 *       rejected</td></tr>
 *   <tr><td>{@code AuditLog}</td><td>unwritten audit events</td> <td>events are dropped</td></tr>
 * </table>
 *
 * <p>The segment store and the controller also have a budget per connection, so that one peer cannot use all the
 * memory.
 *
 * <p>Small items are limited only by count and per connection: segment store requests, pending reads and writers;
 * WebSocket producers, transactions and subscriptions; and admin request bodies. These can add up across connections,
 * whose number is bounded by {@link io.headrace.verticles.net.ConnectionLimiter}.
 */
@NullMarked
package io.headrace.verticles.net;

import org.jspecify.annotations.NullMarked;
