/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.headrace.testkit.runner.TestTier;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kills the server under full write load, after it has started reusing log files. */
@DisplayName("Crash under load")
class KilledUnderLoadTest {
    private static final int KEYS = 4;
    private static final int KILLS = 2;
    private static final int EVENTS_BEFORE_KILL = TestTier.size(300, 3_000);
    private static final int EVENT_BYTES = 100_000;
    private static final int MAX_IN_FLIGHT = 100;

    @Test
    @Tag("scaled")
    void storesEachEventExactlyOnce() throws Exception {
        assumeThat(Server.isHeadrace()).as("requires a durable server").isTrue();
        try (HeadraceProcess server = Server.startHeadrace("killed-under-load");
                Client client = new Client(server)) {
            client.createStream("a", 2);
            client.createGroup("g", "a");
            EventStreamWriter<String> writer = client.writer("a");
            Deque<CompletableFuture<Void>> inFlight = new ArrayDeque<>();
            int written = 0;
            for (int kill = 0; kill < KILLS; kill++) {
                for (int i = 0; i < EVENTS_BEFORE_KILL; i++) {
                    if (inFlight.size() == MAX_IN_FLIGHT) {
                        await(inFlight.remove());
                    }
                    inFlight.add(writer.writeEvent("key-" + written % KEYS, event(written)));
                    written++;
                }
                server.kill();
                server.restart();
            }
            for (CompletableFuture<Void> write : inFlight) {
                await(write);
            }
            EventStreamReader<String> reader = client.reader("r", "g");
            int[] next = IntStream.range(0, KEYS).toArray();
            for (int i = 0; i < written; i++) {
                String event = Client.next(reader);
                int number = Integer.parseInt(event.substring(0, event.indexOf('/')));
                assertThat(number).isEqualTo(next[number % KEYS]);
                assertThat(event).isEqualTo(event(number));
                next[number % KEYS] += KEYS;
            }
            Client.assertNothingToRead(reader);
        }
    }

    private static String event(int number) {
        return Client.sizedEvent(number + "/", EVENT_BYTES);
    }

    private static void await(CompletableFuture<Void> write) throws Exception {
        write.get(HANG_SECONDS, TimeUnit.SECONDS);
    }
}
