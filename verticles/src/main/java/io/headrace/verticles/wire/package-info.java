/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The segment store listener: serves the wire protocol over TCP. Each connection parses requests, sends replies and
 * applies back-pressure on its socket's event loop. It submits commands to partitions in batches and receives their
 * replies through one queue. Code in this package must not block, trust a length sent by a peer, or release an append's
 * buffers before the partition has replied ({@code WireReceiveBuffer}, {@code WireWriterSession}).
 *
 * <p>{@code WireConnection} parses frames and sends replies, {@code WireCommandDispatcher} dispatches commands by type,
 * {@code WireAccessFilter} checks tokens, and {@code FlowControl} pauses and resumes the socket. All memory held on behalf of a
 * peer is charged to an owner's share of a node-wide budget. The owner is the connection's address until its first authorized
 * request, and from then on the account in that request's token. The gateway has the account of the node.
 *
 * <ul>
 *   <li><b>Requests</b> other than reads are in flight, with their decoded size, until their reply is encoded. The owner's
 *       sockets are paused at its share. Deferred requests ({@code DeferredRequestQueue}) also count, including reads.
 *   <li><b>Partial frames</b> include all input that is not yet executed. Above its share, an owner's connections are read
 *       one at a time, and those that do not complete their frame are closed. A malformed frame is logged and closes only
 *       its own connection.
 *   <li><b>Replies</b> are queued unencoded until the previous ones have been read. Reads return less data as the
 *       unsent backlog grows. Stalled peers are disconnected while their owner's backlog is high.
 *   <li><b>Writers, pending reads and transient segments</b> do not complete by themselves, so waiting would not help.
 *       They are refused beyond the share ({@code BindingTracker}).
 *   <li><b>Connections</b> are limited per listener and divided among owners ({@code ConnectionLimiter}).
 * </ul>
 *
 * <p>Requests and replies also have a limit per connection, so that one stalled process does not stop its whole account.
 * Pausing acts only after a socket read, so an owner that still exceeds a share by 32 MiB loses connections or replies.
 *
 * <p><b>Whole events.</b> A stream of records, and a writer without update permission, must add whole events. The latter
 * must not add reserved record headers. {@code WireWriterManager} scans each append in place. Segments do not store their
 * stream's format, so {@code StreamFormatLookup} asks for it when a decision depends on it: once per setup of a byte
 * stream writer, and for each merge and truncation. A large event is staged in pieces, possibly over several connections.
 * Only the partition knows which were stored, so it scans transient segments, and the listener states the rule in the merge.
 * Without update permission, an append or transient segment is limited to a size that all readers accept. An administrator
 * who writes to a mirrored stream is exempt from the checks.
 *
 * <p>A writer setup for a mirrored segment receives no reply until the segment is released; {@code WireWriterManager} retries the
 * setup internally. The Pravega client waits for the reply as long as the connection is open. If the setup were
 * rejected, the client would give up after ten attempts and fail the events that it has accepted. All requests also
 * wait a few seconds for a partition that is in transit ({@link io.headrace.verticles.wire.TransitPolicy}).
 *
 * <p>When the disk of a single server is nearly full, a connection is paused at its first append or table entry update.
 * Reads are still served, as are writes to reader group state, without which readers would stall.
 */
@NullMarked
package io.headrace.verticles.wire;

import org.jspecify.annotations.NullMarked;
