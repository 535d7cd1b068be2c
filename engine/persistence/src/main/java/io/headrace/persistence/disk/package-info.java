/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Shared local disk utilities: free space monitoring and the identity of directory locks. Except for free space
 * queries, calls block and must not be made on an event loop.
 */
@NullMarked
package io.headrace.persistence.disk;

import org.jspecify.annotations.NullMarked;
