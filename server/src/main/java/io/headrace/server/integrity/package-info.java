/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
/**
 * Finds damage in long-term storage before readers do. Partitions do the checks; this package drives them. {@code Scrubber} checks the
 * partitions of its node continuously, on its own thread. {@code IntegrityRoutes} serves {@code headrace verify} and {@code headrace
 * damage} on the HTTP event loop, and reaches the partitions of all nodes over the event bus.
 */
@NullMarked
package io.headrace.server.integrity;

import org.jspecify.annotations.NullMarked;
