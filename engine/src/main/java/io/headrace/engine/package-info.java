/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Headrace's deterministic, single-threaded state machines. They use no sockets, system clocks or threads; external
 * dependencies are provided through the ports {@link io.headrace.engine.partition.Loop},
 * {@link io.headrace.engine.log.LogStore} and {@link io.headrace.engine.log.CheckpointStore}.
 */
@NullMarked
package io.headrace.engine;

import org.jspecify.annotations.NullMarked;
