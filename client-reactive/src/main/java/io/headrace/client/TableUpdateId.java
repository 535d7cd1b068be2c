/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.util.Objects;
import java.util.UUID;

/**
 * Identifies a table update that the application itself may repeat, even through another client. The server remembers the last
 * update of each writer in each partition of the table for 14 days. A repetition changes nothing and has the original result.
 * An update with a lower sequence number fails with {@link RejectedException}. Requires Headrace 0.5 or later on all nodes.
 *
 * @param writer a random ID, which must have only one update in flight. Reuse it, because the server stores each one.
 * @param sequence not negative, and higher for each new update of the writer
 */
public record TableUpdateId(UUID writer, long sequence) {
    /**
     * Creates an ID.
     *
     * @throws IllegalArgumentException if the sequence number is negative
     */
    public TableUpdateId {
        Objects.requireNonNull(writer, "writer");
        if (sequence < 0) {
            throw new IllegalArgumentException("sequence number must not be negative, got " + sequence);
        }
    }
}
