/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The write path: accepts events from any thread and sends them as append blocks. A
 * {@link io.headrace.client.internal.write.StreamWriter} and its per-segment writers are confined to one event loop,
 * and their memory use is bounded by the writer options. Other packages also append through
 * {@link io.headrace.client.internal.write.SegmentAppender}. Events with the same routing key must never be reordered.
 *
 * <p>An event is serialized on the caller's thread. Its key, timestamp and headers are encoded on the loop, once the
 * stream's format is known. Its offset follows from the segment length in the acknowledgement, or from a search by
 * {@code AppendLocator} if the acknowledgement is lost.
 *
 * <p>A writer that finds its stream missing or sealed asks for its creation ({@code WritableStreamResolver}). The server
 * decides, and waits for a deletion in progress. Events are resent to the new stream only if the old one did not store them.
 */
@NullMarked
package io.headrace.client.internal.write;

import org.jspecify.annotations.NullMarked;
