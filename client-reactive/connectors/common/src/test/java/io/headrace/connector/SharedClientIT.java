/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClosedException;
import io.headrace.client.HeadraceClient;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SharedClientIT {

    @Test
    void sharesClientUntilLastHandleIsClosed(@TempDir Path directory) {
        try (HeadraceServer server = HeadraceServer.start(directory)) {
            ConnectionOptions options = ConnectionOptions.of(server.controller());
            SharedClient first = SharedClient.of(options);
            SharedClient second = SharedClient.of(options);
            assertThat(second.client()).isSameAs(first.client());
            first.close();
            first.close();
            assertThat(second.client().administration().createScope("s").blockingGet())
                    .isTrue();
            second.close();
            try (SharedClient next = SharedClient.of(options)) {
                assertThat(next.client()).isNotSameAs(first.client());
                assertThat(next.client().administration().scopeExists("s").blockingGet())
                        .isTrue();
            }
        }
    }

    @Test
    void reusesIdleClientUntilCloseUnused(@TempDir Path directory) {
        try (HeadraceServer server = HeadraceServer.start(directory)) {
            ConnectionOptions options = ConnectionOptions.of(server.controller());
            SharedClient first = SharedClient.of(options, Duration.ofHours(1));
            HeadraceClient client = first.client();
            first.close();
            try (SharedClient next = SharedClient.of(options, Duration.ofHours(1))) {
                assertThat(next.client()).isSameAs(client);
                SharedClient.closeUnused();
                assertThat(client.administration().scopeExists("s").blockingGet())
                        .isFalse();
            }
            SharedClient.closeUnused();
            client.administration()
                    .scopeExists("s")
                    .test()
                    .awaitDone(10, SECONDS)
                    .assertError(ClosedException.class);
        }
    }
}
