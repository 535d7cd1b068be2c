/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
/**
 * Detects corrupt or missing data in long-term storage before readers reach it. Partitions perform the checks; this
 * package schedules them. {@code Scrubber} continuously checks the local partitions on a dedicated thread.
 * {@code IntegrityRoutes} serves {@code headrace verify} and {@code headrace damage} on the HTTP event loop, and
 * reaches remote partitions over the event bus.
 */
@NullMarked
package io.headrace.server.integrity;

import org.jspecify.annotations.NullMarked;
