/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Infrastructure shared by all storage backends: a bounded worker pool, a limit on bytes in flight, deadlines, and
 * delivery of results to the caller's executor. Caller threads only enqueue operations. Each operation runs to
 * completion on one worker and may block.
 */
@NullMarked
package io.headrace.tiering.worker;

import org.jspecify.annotations.NullMarked;
