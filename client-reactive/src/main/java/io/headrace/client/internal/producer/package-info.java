/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Idempotent writes: each sequence number is stored once, even if another writer resends it. An
 * {@link io.headrace.client.internal.producer.IdempotentProducer} and its components are confined to one event loop. An
 * event must not be sent until previous writers have been fenced and their progress is known.
 *
 * <p>Each segment stores the sequence number of the producer's last event in it, atomically with that event. A session
 * uses these numbers in one of two ways:
 *
 * <ul>
 *   <li><b>Serial.</b> Only one segment has events in flight, so all events up to the highest number in any segment are
 *       stored. Each change of segment costs a round trip. Every session starts this way.
 *   <li><b>Parallel.</b> Entered when a batch spans segments. They are written concurrently, so a crash can leave gaps.
 *       Each segment still receives its events in order, so an event is stored if and only if a segment that covers its
 *       key has reached its number. This identifies the duplicates among events that are resent with the same keys.
 * </ul>
 *
 * <p>A parallel session follows three more rules:
 *
 * <ol>
 *   <li>An event is acknowledged only after the producer entry records that it and all earlier ones are stored. The next
 *       writer requires every event after that number, so no gap can be skipped. A batch thus takes two round trips.
 *   <li>After a segment is sealed, nothing is sent until the outcome of all events in flight is known. Otherwise a merged
 *       segment could receive the events of its predecessors out of order.
 *   <li>While there may be gaps, the session stays open and keeps its epoch. Recovery consults that epoch and all later
 *       ones.
 * </ol>
 *
 * <p>Claiming the entry takes about ten round trips, and creates the stream's mark stream. An ephemeral producer therefore defers it while
 * the stream has only its first segment, as the stream of an entity does. Its writers then do not fence each other. They have the same
 * events, so it is enough that a writer fails if the segment's number is not at the end of one of its own blocks. After the first scaling,
 * recovery also consults that segment until the entry records a later epoch.
 *
 * <p>After a rebuild from long-term storage, the entry and the segments can disagree. Each new writer therefore compares
 * them first ({@code ProducerEntryRepair}).
 */
@NullMarked
package io.headrace.client.internal.producer;

import org.jspecify.annotations.NullMarked;
