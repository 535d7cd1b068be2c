/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The client implementation. This package and its subpackages are not public API and may change at any time.
 *
 * <p>A {@code HeadraceClient} runs entirely on a few event loops, its own or the application's. Each writer and reader is
 * confined to one loop and needs no locks. Calls from other threads are queued to that loop.
 *
 * <p><b>Connections.</b> Each loop has up to four pipelined connections per node. Appends, table updates and reader
 * group state updates each use a dedicated connection, because a server that throttles writers stops reading from the
 * first two. Append connections are replaced after 2,000 writers.
 *
 * <p><b>A writer</b> keeps a queue and a window of in-flight blocks per segment.
 *
 * <ul>
 *   <li>A block is sent as soon as it contains an event. The next block fills while others are in flight, so the block
 *       size adapts to the load without a timer.
 *   <li>Event numbers increase for the lifetime of a writer and segment. On a new connection, the server reports the
 *       last stored number and the writer resends all later events.
 *       {@link io.headrace.client.internal.write.SegmentAppender} implements this for all appends in this module.
 *   <li>When a segment is sealed, its unacknowledged events are resent to its successors in their original order, ahead
 *       of newer events.
 *   <li>After a timeout, the writer drops its pending events but keeps its writer IDs and event numbers. A delayed
 *       append then has a lower number than any later one, so the server cannot store it out of order.
 *   <li>In-flight bytes are limited: publishers are subject to backpressure, and single writes over the limit are
 *       rejected.
 *   <li>An event larger than 8 MiB is written to a transient segment, which is then merged. The merge sets an attribute
 *       that distinguishes a retry from the first attempt.
 * </ul>
 *
 * <p><b>A reader</b> fetches data only while its subscriber has demand, and never exceeds its share of the read-ahead
 * limit. It starts a segment only after reading all of that segment's predecessors. Events above the configured size
 * are not fetched; the application can fetch them later.
 *
 * <p><b>A byte stream</b> is a single segment without event headers. Its writer treats pieces as events. Its reader
 * fetches one buffer at a time, on demand.
 *
 * <p><b>A table</b> routes each request to the segment that holds the key. Range scans merge all segments in key order,
 * one page per segment at a time. If a retried request fails its condition, the first attempt may have succeeded, so
 * the client reports an unknown outcome rather than a conflict.
 *
 * <p><b>A reader group</b> replicates its state to every member through a change log in a dedicated stream.
 *
 * <ul>
 *   <li>Each change is written conditionally and fails if another client has written first ({@code RevisionWriter},
 *       {@code SharedState}). The state is a pure function of these records ({@code GroupState}).
 *   <li>The formats match the Pravega client, so readers of both clients can share a group. Sessions, commits and
 *       balancing are described in {@link io.headrace.client.internal.group}.
 *   <li>A member completes any reset that is still unfinished after ten seconds.
 *   <li>A member that encounters deleted data advances the group past all missing data as it leaves
 *       ({@code DeletedDataSkipper}), so the loss is reported only once.
 *   <li>The state keeps one segment ID of each stream ({@code StreamMarkers}), so that a joining member recognizes a
 *       recreated stream even after the group has finished the deleted one.
 * </ul>
 *
 * <p><b>A numbered writer</b> ({@code client.internal.producer}) is an idempotent producer: the application assigns
 * sequence numbers, and segments store each writer's last number atomically with the data. Because a producer writes to
 * many segments, and scaling replaces segments, three rules apply:
 *
 * <ol>
 *   <li>The writer switches to a different segment only when all earlier events are durable. The stored events
 *       therefore always form a prefix up to <i>n</i>, the highest sequence number in any segment.
 *   <li>Before writing to a new epoch, the writer records <i>n</i> and that epoch in the producer entry: two attributes
 *       of the stream's mark segment, which survives scaling and truncation. The next writer therefore needs to query
 *       the segments of only one epoch. If one of them has been deleted, that writer fails rather than guessing. To
 *       prevent this, an active writer periodically checks for a new epoch, even if its own segments are unchanged, and
 *       an idle writer records that all events are stored.
 *   <li>A new writer increments the generation in the entry, binds the producer's writer IDs to its own connections,
 *       and then reads <i>n</i>. Every writer checks the generation after binding and before appending. Either the new
 *       writer observes all events stored by the old one, or the old writer detects that it has been fenced.
 * </ol>
 *
 * <p>The trade-off is that events for different segments are never in flight concurrently.
 *
 * <p><b>Deadlines and errors.</b> Every call has a deadline. Tail reads may wait indefinitely, so their connections are
 * monitored with keep-alive probes. Exceptions form a sealed hierarchy and indicate whether they are retryable.
 *
 * <p><b>Memory.</b> Received data is copied one extra time, into unpooled heap memory, so subscribers cannot leak
 * buffers. Outgoing data is copied once, when the socket is writable, into a buffer that the socket then owns. Until
 * then, events remain in the caller's original arrays.
 */
@NullMarked
package io.headrace.client.internal;

import org.jspecify.annotations.NullMarked;
