/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.pravega.client.control.impl.Controller;
import io.pravega.client.control.impl.ControllerImpl;
import io.pravega.client.control.impl.ControllerImplConfig;
import io.pravega.client.stream.EventStreamWriter;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("Quotas")
class QuotaTest {
    private static final int EVENTS = 40;
    private static final int EVENT_BYTES = 100_000;

    /** Lower bound on the time to transfer {@link #EVENTS} events at 1 MB/s, allowing for the initial burst. */
    private static final long MIN_DURATION_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static SecuredServer server;

    @BeforeAll
    static void start() {
        assumeThat(Server.isHeadrace()).isTrue();
        server = new SecuredServer("quotas");
        server.setQuotas("slow: in=1MB/s out=1MB/s\nlone: connections=1\n");
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Test
    void throttlesClientWithoutLosingEvents() {
        server.putUser("slow", "prn::*,READ_UPDATE");
        List<String> events = IntStream.range(0, EVENTS)
                .mapToObj(i -> Client.sizedEvent(i + ".", EVENT_BYTES))
                .toList();
        try (Client slow = new Client(server.process(), "slow", server.configFor("slow"))) {
            slow.createStream("t", 1);
            long begin = System.nanoTime();
            EventStreamWriter<String> writer = slow.writer("t");
            List<CompletableFuture<Void>> written =
                    events.stream().map(event -> writer.writeEvent("k", event)).toList();
            written.forEach(CompletableFuture::join);
            assertThat(System.nanoTime() - begin).as("write duration").isGreaterThan(MIN_DURATION_NANOS);

            begin = System.nanoTime();
            assertThat(slow.readAll(EVENTS, "t")).isEqualTo(events);
            assertThat(System.nanoTime() - begin).as("read duration").isGreaterThan(MIN_DURATION_NANOS);
        }
    }

    @Test
    void rejectsConnectionOverQuotaAndReportsLimit() {
        server.putUser("lone", "prn::*,READ_UPDATE");
        try (Client client = new Client(server.process(), "lone", server.configFor("lone"))) {
            Controller first = connect(client);
            assertThat(first.createScope("lone").join()).isTrue();
            Controller second = connect(client);
            assertThatThrownBy(() -> second.checkScopeExists("lone").join())
                    .hasStackTraceContaining("connection quota exceeded for user:lone (limit: 1)");
            assertThat(first.checkScopeExists("lone").join())
                    .as("first connection remains usable")
                    .isTrue();
        }
    }

    /** Opens another controller connection with few retries. By default the client retries for 90 seconds. */
    private static Controller connect(Client client) {
        return client.register(new ControllerImpl(
                ControllerImplConfig.builder()
                        .clientConfig(client.config())
                        .retryAttempts(3)
                        .maxBackoffMillis(100)
                        .build(),
                client.executor()));
    }
}
