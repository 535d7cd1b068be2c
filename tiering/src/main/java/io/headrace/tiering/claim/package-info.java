/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Storage ownership. A storage is read-only unless it is used under a {@link io.headrace.tiering.claim.StorageClaim}. A
 * claim runs blocking work on its own threads, so a guarded storage never blocks its callers.
 */
@NullMarked
package io.headrace.tiering.claim;

import org.jspecify.annotations.NullMarked;
