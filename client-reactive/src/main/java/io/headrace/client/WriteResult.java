/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.util.Optional;

/** The outcome of writing one event, which is durable. Not to be implemented by applications: later versions may add methods. */
public interface WriteResult {
    /**
     * Returns the event's address. It is empty for a duplicate, and in a transaction, whose events are placed at the commit.
     *
     * <p>If the acknowledgement is lost with its connection, the writer searches the segment for the event. The address is
     * never wrong, but it is empty if that search is inconclusive: another writer stored identical bytes at the same time,
     * more than 32 MiB would have to be searched, or the data can no longer be read. It can also be empty if a Pravega server
     * acknowledges interleaved writers.
     */
    Optional<EventPointer> pointer();

    /** Returns whether a {@link NumberedWriter} found the sequence number already stored, and therefore wrote nothing. */
    boolean isDuplicate();
}
