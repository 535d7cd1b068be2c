/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Where a node keeps its data: the directory, which only one process may use ({@code DataDirectory}), the journal of a
 * single server ({@code LocalJournal}), and long-term storage ({@code LongTermStorage}). All of it runs on threads that
 * may block.
 *
 * <p><b>Long-term storage.</b> Copies of a single server's data directory must not share one. Directory and storage have
 * a token in common, which is replaced at each start and periodically. An older copy lacks the new token, and is refused
 * ({@code LocalClaims}). Without a storage ({@code tier2=none}) data stays in the log permanently, and a server whose
 * data has already moved to a storage does not start that way.
 *
 * <p><b>A full disk.</b> A single server whose disk fills up makes appends and new table entries wait well before the
 * last byte is taken, so that deleting and truncating still work. {@code /health} reports it, and writers continue when
 * there is space again. Meanwhile the journal gives back the files that it keeps to write over. If a write fails all the
 * same, the process exits, and its next start recovers from the journal.
 */
@NullMarked
package io.headrace.server.storage;

import org.jspecify.annotations.NullMarked;
