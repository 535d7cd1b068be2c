/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Connection handling shared by all listeners: connection limits, eviction of slow peers, TLS, rate-limited logging and
 * reachability probes. Classes are thread-safe unless documented otherwise, and never block.
 *
 * <h2>Memory limits</h2>
 *
 * <p>Data received from peers or waiting to be sent to them counts against a
 * {@link io.headrace.codecs.flow.ByteBudget}. Each reservation is charged to the share of an account, a ticket subject or an
 * address. The table says what happens to an owner that has used its share; the others are not affected.
 *
 * <table> <caption>Budgets</caption>
 *   <tr><th>Class</th><th>Covers</th><th>Beyond the share</th></tr>
 *   <tr><td>{@code WireNode}</td><td>in-flight appends and requests</td><td>connections are paused</td></tr>
 *   <tr><td>{@code WireNode}</td><td>partial frames</td><td>connections are read one at a time; stalled ones are closed</td></tr>
 *   <tr><td>{@code WireNode}</td><td>unsent replies</td><td>reads return less data; stalled connections are closed</td></tr>
 *   <tr><td>{@code BindingTracker}</td><td>writers, pending reads and transient segments</td><td>the oldest writers are evicted; new ones are rejected</td></tr>
 *   <tr><td>{@code InFlightCallLimiter}</td><td>received controller calls</td><td>the largest connection is closed</td></tr>
 *   <tr><td>{@code CallScheduler}</td><td>decoded controller calls</td><td>calls are rejected, and listings wait</td></tr>
 *   <tr><td>{@code UnsentBytesLimiter}</td><td>unsent HTTP and gRPC data</td><td>stalled connections are closed</td></tr>
 *   <tr><td>{@code RequestHeadLimiter}</td><td>large and pipelined request headers</td><td>requests are rejected</td></tr>
 *   <tr><td>{@code MemoryLimiter}</td><td>unhandled gateway input; subscriptions and similar state</td><td>status 429</td></tr>
 *   <tr><td>{@code TurnLimiter}</td><td>starting gateway requests; controller lookups</td><td>requests wait</td></tr>
 *   <tr><td>{@code LoopWorkLimiter}</td><td>messages and requests per event loop iteration</td><td>sockets are paused</td></tr>
 *   <tr><td>{@code DataApi}</td><td>incoming bodies and large messages; unacknowledged writes</td><td>sockets are paused</td></tr>
 *   <tr><td>{@code DataApi}</td><td>pages and table values; large events; searches</td><td>reads wait</td></tr>
 *   <tr><td>{@code ReaderScheduler}</td><td>catch-up readers and snapshots</td><td>readers take turns</td></tr>
 *   <tr><td>{@code FairWorkerPool}</td><td>waiting logins</td><td>logins are rejected</td></tr>
 *   <tr><td>{@code AuditLog}</td><td>unwritten audit events</td><td>events are dropped</td></tr>
 * </table>
 *
 * <p>The shared buffers of feeds and the {@code PendingCommandQueue} of an opening partition have budgets without owners. A
 * few KiB per connection are not charged, because {@link io.headrace.verticles.net.ConnectionLimiter} bounds their sum.
 */
@NullMarked
package io.headrace.verticles.net;

import org.jspecify.annotations.NullMarked;
