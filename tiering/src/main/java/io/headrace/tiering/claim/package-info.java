/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Storage ownership. Every storage is used through a {@link io.headrace.tiering.claim.GuardedStorage}, either read-only
 * or under a claim, and only a claim holder can delete. A claim proves that the holder's metadata is current:
 *
 * <ul>
 *   <li>A server keeps its metadata elsewhere and uses a {@link io.headrace.tiering.claim.StorageClaim}, which runs
 *       blocking work on its own threads.
 *   <li>A backup keeps its metadata in the storage and uses an {@link io.headrace.tiering.claim.ArchiveClaim}, which
 *       runs on the caller's event loop.
 * </ul>
 *
 * <p>Each rejects a storage that only the other has used. A guarded storage never blocks its callers.
 */
@NullMarked
package io.headrace.tiering.claim;

import org.jspecify.annotations.NullMarked;
