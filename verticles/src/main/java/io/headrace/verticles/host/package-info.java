/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Runs local partitions on event loops: opens, ticks and closes them, restarts them after failures, and routes commands
 * to them. Each partition is confined to one event loop; commands can be submitted in batches from any thread. Code in
 * this package must not block or hold partition state.
 */
@NullMarked
package io.headrace.verticles.host;

import org.jspecify.annotations.NullMarked;
