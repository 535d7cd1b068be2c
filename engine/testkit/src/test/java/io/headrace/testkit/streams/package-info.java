/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Simulation of {@code streams} partitions and the {@code segments} partitions they call. Clients create, scale, write,
 * read, commit and delete, while the network drops, duplicates and reorders messages and owners crash at any step. All
 * code runs on the thread that drives the {@link io.headrace.testkit.sim.Simulation}.
 */
@NullMarked
package io.headrace.testkit.streams;

import org.jspecify.annotations.NullMarked;
