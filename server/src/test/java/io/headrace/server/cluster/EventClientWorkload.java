/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.server.cluster.EventClient.ReadResult;
import java.util.List;

/** Writes events one at a time with an {@link EventClient}, which must read each of them back once, in key order. */
final class EventClientWorkload extends Workload {
    private static final int KEYS = 8;

    private final EventClient client;
    private final HeadraceClient reactive;
    private final StreamName stream;

    EventClientWorkload(EventClient client, HeadraceClient reactive, String scope) {
        super(client.name(), KEYS, 1);
        this.client = client;
        this.reactive = reactive;
        this.stream = new StreamName(scope, client.name());
    }

    @Override
    void start() {
        reactive.administration()
                .createStream(stream, StreamConfiguration.fixed(3))
                .ignoreElement()
                .blockingAwait();
        run(() -> {
            for (int number = 0; !isStopped(); number++) {
                client.write(stream, "key" + number % KEYS, number % KEYS + ":" + number / KEYS);
                recordSuccess();
                throttle(5);
            }
        });
    }

    @Override
    void check() throws Exception {
        int acknowledged = (int) successes();
        // Only the reactive client reads up to the tail, which reveals surplus events.
        for (ReadResult result : List.of(client.read(stream, acknowledged), ReadResult.of(reactive, stream))) {
            result.events().forEach(new EventWorkload.OrderChecker()::next);
            assertThat(result.error()).as("error reading %s", stream).isEmpty();
            assertThat(result.events().size()).as("events in %s", stream).isEqualTo(acknowledged);
        }
    }
}
