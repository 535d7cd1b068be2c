/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.Failed;
import io.headrace.engine.streams.api.StreamsOptions;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the heap usage of a partition's state, which is held entirely in memory. At 80% of the limit, new resources
 * are rejected; at the limit, existing resources cannot grow. Commands that free memory are always executed, and work
 * in progress is completed.
 */
final class HeapQuota {
    private static final Logger LOG = LoggerFactory.getLogger(HeapQuota.class);
    private static final long MILLIS_PER_WARNING = 3_600_000;

    private final StateSize size;
    private final int partition;
    private final long forNew;
    private final long forMore;
    private long nextWarning;

    HeapQuota(StateSize size, StreamsOptions options) {
        this.size = size;
        this.partition = options.partition();
        this.forMore = options.heapBytes();
        this.forNew = forMore / 5 * 4;
    }

    /** Returns whether another scope, stream, reader group or table may be created. */
    boolean allowsNew() {
        return size.bytes() < forNew;
    }

    /** Returns whether existing streams, reader groups and tables may grow. */
    boolean allowsGrowth() {
        return size.bytes() < forMore;
    }

    /**
     * Returns whether a row may replace {@code former}, which is null for an insert. A replacement of equal or smaller
     * size is always allowed.
     */
    boolean allows(Row next, @Nullable Row former) {
        return allowsGrowth() || (former != null && size.of(next) <= size.of(former));
    }

    /** Creates the reply for a rejected command, and logs a warning at most once per hour. */
    Failed refusal(long now) {
        String message = "metadata heap quota exceeded: streams, reader groups, tables and transactions use "
                + mib(size.bytes()) + " (creation limit " + mib(forNew) + ", growth limit " + mib(forMore)
                + "); delete unused resources or increase the server's heap size";
        if (now >= nextWarning) {
            nextWarning = now + MILLIS_PER_WARNING;
            LOG.warn("Partition streams-{} is rejecting requests: {}", partition, message);
        }
        return new Failed(Code.RESOURCE_EXHAUSTED, message);
    }

    private static String mib(long bytes) {
        return (bytes >> 20) + " MiB";
    }

    /** Returns the remaining quota in bytes. */
    long left() {
        return Math.max(0, forMore - size.bytes());
    }

    /** Returns the heap usage as a fraction of the limit. */
    double taken() {
        return (double) size.bytes() / forMore;
    }
}
