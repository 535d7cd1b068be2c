/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Shared local disk utilities: free space and latency monitoring, and the identity of directory locks. The monitors have their own
 * threads, and their queries do not block. Other calls block and must not be made on an event loop.
 */
@NullMarked
package io.headrace.persistence.disk;

import org.jspecify.annotations.NullMarked;
