/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.client.WriterOptions;
import io.headrace.connector.ConnectionOptions;
import java.io.Serializable;
import java.time.Duration;
import org.apache.flink.connector.base.DeliveryGuarantee;

/**
 * Settings of a sink. They travel with the job.
 *
 * @param name begins the names of its writers; empty for one that is made of the job's
 * @param deadline how long an event may take to become durable before the job fails
 * @param lease how long a transaction outlives the process that began it, unless it is prepared
 * @param maxBytesInFlight bound on the events of a subtask that are not durable yet
 * @param failOnLostTransaction whether a job stops if events that it has to commit are gone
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
    private static final int MAX_NAME = 200;

    /** @throws IllegalArgumentException if a setting is out of bounds */
    public SinkOptions {
        if (name.length() > MAX_NAME) {
            throw new IllegalArgumentException("the name of a sink has at most " + MAX_NAME + " characters");
        }
        var unused = new WriterOptions(name.isEmpty() ? "sink" : name, maxBytesInFlight, deadline, lease);
    }

    /** Settings of a writer. The client need not bound what is in flight: that is done for all streams together. */
    WriterOptions forWriter(String writer, Duration itsLease) {
        return new WriterOptions(writer, Long.MAX_VALUE, deadline, itsLease);
    }
}
