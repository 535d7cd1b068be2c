/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.waiting.Eventually.eventually;

import io.headrace.client.Administration;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.RetentionPolicy;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.Transaction;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The retention period is far longer than a test may run, so only the injected clock can end it. */
@Tag("long")
final class ServerClockTest {
    private static final StreamName STREAM = StreamName.of("shop/orders");
    private static final Duration RETENTION = Duration.ofHours(1);

    @TempDir
    Path data;

    @Test
    void appliesRetentionAndExpiresTransactions() {
        try (TestServer server = TestServer.in(data);
                HeadraceClient client = HeadraceClient.connect(server.controller())) {
            Administration admin = client.administration();
            admin.createScope(STREAM.scope()).ignoreElement().blockingAwait();
            admin.createStream(
                            STREAM, StreamConfiguration.fixed(1).withRetention(new RetentionPolicy.ByTime(RETENTION)))
                    .ignoreElement()
                    .blockingAwait();
            EventWriter<String> writer = client.writer(STREAM, Serializers.utf8());
            writer.write("event").ignoreElement().blockingAwait();
            Transaction<String> transaction = writer.begin().blockingGet();

            eventually(() -> {
                server.advanceClock(Duration.ofMinutes(5));
                return admin.head(STREAM)
                        .blockingGet()
                        .equals(admin.tail(STREAM).blockingGet());
            });
            eventually(() -> transaction.status().blockingGet() == Transaction.Status.ABORTED);
        }
    }
}
