/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

/** Commands for a {@link JournalMachine}. */
sealed interface JournalCommand {

    /**
     * Adds entries to the journal atomically. Operation numbers are consecutive per client; a duplicate is acknowledged
     * but not reapplied.
     *
     * @param parts the number of entries, each logged as one record
     * @param partBytes the payload size per entry
     */
    record Add(int client, long operation, int parts, int partBytes) implements JournalCommand {}

    /** Queries the state and the client's last operation. */
    record Observe(int client) implements JournalCommand {}

    /** Reads an entry's payload. */
    record ReadBack(long version) implements JournalCommand {}

    /** Discards the entries below a version. */
    record Trim(long version) implements JournalCommand {}
}
