/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.Transaction;
import io.headrace.client.WriterOptions;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Waits for transaction leases to expire, as they would during a long job outage. */
public final class LeaseExpiryWaiter {
    private LeaseExpiryWaiter() {}

    /** Waits until all existing transactions with the given lease have expired, except prepared or renewed ones. */
    public static void awaitExpiry(HeadraceClient client, StreamName stream, Duration lease) {
        Transaction<String> probe = client.writer(
                        stream, Serializers.utf8(), WriterOptions.defaults().withLease(lease))
                .begin()
                .blockingGet();
        probe.release().blockingAwait();
        probe.status()
                .repeatWhen(polls -> polls.delay(1, TimeUnit.SECONDS))
                .filter(status -> status == Transaction.Status.ABORTED)
                .firstOrError()
                .timeout(lease.plusMinutes(1).toSeconds(), TimeUnit.SECONDS)
                .ignoreElement()
                .blockingAwait();
    }
}
