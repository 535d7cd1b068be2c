/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * A node's storage: the exclusively locked data directory ({@code DataDirectory}), the journal of a standalone server
 * ({@code LocalJournal}), and long-term storage ({@code LongTermStorage}). All code runs on threads that may block.
 *
 * <p><b>Long-term storage.</b> Copies of a standalone server's data directory must not share long-term storage. The
 * directory and the storage hold the same token, which is rotated at startup and periodically. An older copy lacks the
 * new token and is rejected ({@code LocalClaims}).
 *
 * <p><b>Full disks.</b> A standalone server pauses appends and new table entries well before its disk is full, so that
 * deletion and truncation still work. {@code /health} reports the condition, and writers resume when space is
 * available. While space is low, the journal deletes the spare files that it keeps for reuse. If a write still fails,
 * the process exits and recovers from the journal on the next startup.
 */
@NullMarked
package io.headrace.server.storage;

import org.jspecify.annotations.NullMarked;
