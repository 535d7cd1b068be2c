/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

import java.util.List;

/**
 * Thrown when a command needs rows that are not in memory. The state machine must not have logged or replied yet; the
 * partition loads the rows and re-executes the command. Used for control flow, so it has no stack trace.
 */
public final class NotInMemory extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient List<RowRead> reads;

    /**
     * Creates an exception for the given reads.
     *
     * @param reads all reads known to be required, in the order they are needed; must not be empty
     */
    public NotInMemory(List<RowRead> reads) {
        super(reads.size() + " rows are not in memory, starting with " + reads.get(0), null, false, false);
        this.reads = List.copyOf(reads);
    }

    public List<RowRead> reads() {
        return reads;
    }
}
