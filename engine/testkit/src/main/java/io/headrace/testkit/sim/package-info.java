/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Deterministic simulation with virtual time, seeded randomness, and storage that drops, delays and reorders operations
 * as far as its contract allows. All code runs on the thread that drives the {@link io.headrace.testkit.sim.Simulation}
 * and must not sleep, start threads or read the system clock.
 */
@NullMarked
package io.headrace.testkit.sim;

import org.jspecify.annotations.NullMarked;
