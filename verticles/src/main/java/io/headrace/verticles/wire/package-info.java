/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The segment store listener: serves the wire protocol over TCP. Each connection parses requests, sends replies and
 * applies back-pressure on its socket's event loop. It submits commands to partitions in batches and receives their
 * replies through one queue. Code in this package must not block, trust a length sent by a peer, or release an append's
 * buffers before the partition has replied ({@code WireReceiveBuffer}, {@code WireWriterSession}).
 *
 * <p>{@code WireConnection} parses frames and sends replies, {@code WireCommandDispatcher} dispatches commands by type,
 * {@code WireAccessFilter} checks tokens, and {@code FlowControl} pauses and resumes the socket. All memory held on behalf of a
 * peer is counted per connection and per node, and peers are throttled rather than disconnected:
 *
 * <ul>
 *   <li><b>Requests</b> other than reads are in flight from submission until the partition replies. Sockets are paused
 *       at the limit. Deferred requests ({@code DeferredRequestQueue}) also count, including reads.
 *   <li><b>Partial frames</b> have a node-wide limit. Above it, connections with a partial frame are read one at a
 *       time, and a peer that does not complete its frame is disconnected. A malformed frame is logged and closes only
 *       its own connection.
 *   <li><b>Replies</b> are queued unencoded until the peer has read the previous ones. Reads return less data as the
 *       unsent backlog grows. Stalled peers are disconnected while the node-wide backlog is high.
 *   <li><b>Pending reads</b> are limited by count per connection. A connection that exceeds the limit is closed.
 *   <li><b>Connections</b> are limited per listener and divided among owners ({@code ConnectionLimiter}).
 * </ul>
 *
 * <p><b>Whole events.</b> A stream of records, and a writer without update permission, must add whole events. The latter
 * must not add reserved record headers. {@code WireWriterManager} scans each append in place. Segments do not store their
 * stream's format, so {@code StreamFormatLookup} asks for it when a decision depends on it: once per setup of a byte
 * stream writer, and for each merge and truncation. A large event is staged in pieces, possibly over several connections.
 * Only the partition knows which were stored, so it scans transient segments, and the listener states the rule in the merge.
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
