/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The I/O layer around the engine: opens sockets, communicates with other processes and runs partitions on event loops.
 * Command semantics are defined by the state machines in the engine, not in this module.
 */
@NullMarked
package io.headrace.verticles;

import org.jspecify.annotations.NullMarked;
