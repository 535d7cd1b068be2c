/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Ownership of a storage. A storage is used either read-only or under a {@link io.headrace.tiering.claim.StorageClaim}; only the latter
 * can change it. A claim runs its blocking work on its own threads, so the storages that it guards never block their callers.
 */
@NullMarked
package io.headrace.tiering.claim;

import org.jspecify.annotations.NullMarked;
