/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * A partition's keyed state: sorted byte maps that may be larger than memory. Runs on the partition's event loop and
 * must never block it. State may be changed only through the port's methods.
 *
 * <p>{@link io.headrace.engine.state.KeyedState} is the port used by state machines.
 * {@link io.headrace.engine.state.LayeredState} implements it with up to three layers:
 *
 * <ol>
 *   <li>the changes since the last checkpoint started, on the heap;
 *   <li>the frozen changes being written by the checkpoint in progress, if any;
 *   <li>the {@link io.headrace.engine.state.StateBase}, which holds all older data.
 * </ol>
 *
 * <p>Puts and removals are blind writes to the newest {@link io.headrace.engine.state.Layer}. Reads consult all layers.
 * A read that the base cannot serve from memory aborts the command with {@link io.headrace.engine.state.NotInMemory}.
 * The partition then loads all rows that the command is known to need and re-executes it with those rows pinned, so it
 * completes regardless of the cache size. A table page ends early at the first row that is not in memory.
 */
@NullMarked
package io.headrace.engine.state;

import org.jspecify.annotations.NullMarked;
