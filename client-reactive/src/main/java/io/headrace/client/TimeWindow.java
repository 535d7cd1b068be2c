/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.time.Instant;
import java.util.Optional;

/**
 * The event-time bounds of a stream position, based on the timestamps passed to {@link EventWriter#noteTime}.
 *
 * @param lower the lower bound for events after the position, provided that writers report correct timestamps; empty
 *     near the head of the stream or if no writer reports timestamps
 * @param upper the upper bound for events before the position; empty near the tail of the stream or if no writer
 *     reports timestamps
 */
public record TimeWindow(Optional<Instant> lower, Optional<Instant> upper) {}
