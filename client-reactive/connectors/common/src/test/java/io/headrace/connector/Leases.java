/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.Transaction;
import io.headrace.client.WriterOptions;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** What is left of a job that is away for long. */
public final class Leases {
    private Leases() {}

    /** Waits until each transaction that was begun with such a lease has ended, unless it is prepared, or somebody renews the lease. */
    public static void awaitEnd(HeadraceClient client, StreamName stream, Duration lease) {
        Transaction<String> last = client.writer(
                        stream, Serializers.utf8(), WriterOptions.defaults().withLease(lease))
                .begin()
                .blockingGet();
        last.release().blockingAwait();
        last.status()
                .repeatWhen(answers -> answers.delay(1, TimeUnit.SECONDS))
                .filter(status -> status == Transaction.Status.ABORTED)
                .firstOrError()
                .timeout(lease.plusMinutes(1).toSeconds(), TimeUnit.SECONDS)
                .ignoreElement()
                .blockingAwait();
    }
}
