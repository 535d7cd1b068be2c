/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The segment history of a stream and the stream cut operations based on it: validation, ordering, the data between two
 * cuts, and lower and upper bounds. {@code EpochGraph} holds the history, and {@code Transition} describes the step to
 * the next epoch.
 *
 * <p>Contains pure functions and values confined to the partition's event loop. This package must not depend on
 * workflows, segment data or the clock.
 */
@NullMarked
package io.headrace.engine.streams.epochs;

import org.jspecify.annotations.NullMarked;
