/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.ReaderGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a server that blocks writers because long-term storage is unavailable and the backlog is too large. */
@DisplayName("Writer backpressure")
class WriterBackpressureTest {
    private static final String LAG_MIB = "16";
    private static final int EVENT_BYTES = 1_000_000;

    /** Well above the backlog limit, which is checked only a few times per second, so a fast disk can overshoot it. */
    private static final int EVENTS_TO_EXCEED_BACKLOG = 100;

    @TempDir
    Path temporary;

    /** Readers also write: they update the group state and wait for the acknowledgement. */
    @Test
    void readsAndCheckpointsWhileWritersAreBlocked() throws Exception {
        assumeThat(Server.isHeadrace())
                .as("requires control over the server's long-term storage")
                .isTrue();
        Path storage = Files.createDirectory(temporary.resolve("storage"));
        Path movedStorage = temporary.resolve("away");
        try (HeadraceProcess server = Server.startHeadrace(
                        "held-writers",
                        "--tier2",
                        storage.toUri().toString(),
                        "--tier2-lag-mib",
                        LAG_MIB,
                        "--tier2-delay",
                        "100ms");
                Client client = new Client(server)) {
            // From now on, all data stays in the log, where it remains readable.
            Files.move(storage, movedStorage);
            Future<?> writing;
            try {
                client.createStream("read", 1);
                client.createStream("written", 1);
                ReaderGroup group = client.createGroup("g", "read");
                // Use separate connections, because the server stops reading from a blocked writer's connections.
                Client other = client.newClientInSameScope();
                other.write("read", "1", "2");
                EventStreamWriter<String> writer = other.writer("written");
                writing = client.runAsync(() -> write(writer));
                while (!server.health().contains("\"writersWait\" : true")) {
                    TimeUnit.MILLISECONDS.sleep(20);
                }
                EventStreamReader<String> reader = client.reader("r", "g");
                assertThat(Client.next(reader, 2)).containsExactly("1", "2");
                client.checkpoint(group, reader, "c");
                assertThat(writing.isDone()).isFalse();
            } finally {
                Files.move(movedStorage, storage);
            }
            writing.get(HANG_SECONDS, TimeUnit.SECONDS);
        }
    }

    private static void write(EventStreamWriter<String> writer) {
        for (int i = 0; i < EVENTS_TO_EXCEED_BACKLOG; i++) {
            writer.writeEvent("k", Client.sizedEvent("", EVENT_BYTES)).join();
        }
    }
}
