/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.client.WriterOptions;
import io.headrace.connector.ConnectionOptions;
import java.io.Serializable;
import java.time.Duration;
import org.apache.flink.connector.base.DeliveryGuarantee;

/**
 * Sink options, serialized with the job.
 *
 * @param name the prefix for writer names, or empty to derive it from the job
 * @param deadline the maximum time for an event to become durable before the job fails
 * @param lease how long an unprepared transaction stays open after its process exits
 * @param maxBytesInFlight the limit on unacknowledged bytes per subtask
 * @param failOnLostTransaction whether the job fails if a transaction is lost before the commit
 */
public record SinkOptions(
        ConnectionOptions connection,
        DeliveryGuarantee guarantee,
        String name,
        Duration deadline,
        Duration lease,
        long maxBytesInFlight,
        boolean failOnLostTransaction)
        implements Serializable {
    private static final int MAX_NAME_LENGTH = 200;

    /**
     * Validates the options.
     *
     * @throws IllegalArgumentException if an option is out of range
     */
    public SinkOptions {
        if (name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException(
                    "sink name must be at most " + MAX_NAME_LENGTH + " characters long, got " + name.length());
        }
        var unused = WriterOptions.defaults()
                .withName(name.isEmpty() ? "sink" : name)
                .withMaxBytesInFlight(maxBytesInFlight)
                .withDeadline(deadline)
                .withLease(lease);
    }

    /**
     * Returns writer options without an in-flight limit, because the sink enforces one limit across all streams. The
     * writer stops on failure, because the task keeps writing until it sees the error.
     */
    WriterOptions forWriter(String writer, Duration writerLease) {
        return WriterOptions.defaults()
                .withName(writer)
                .withMaxBytesInFlight(Long.MAX_VALUE)
                .withDeadline(deadline)
                .withLease(writerLease)
                .withStopOnFailure(true);
    }
}
