/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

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

/** A server that lets writers wait, since too much waits for a long-term storage that is away. */
@DisplayName("While writers wait")
class HeldWritersTest {
    private static final String LAG_MIB = "16";
    private static final int EVENT_BYTES = 1_000_000;

    /** The bound is checked some times a second, and a fast disk takes much in between. */
    private static final int MORE_EVENTS_THAN_MAY_WAIT = 100;

    @TempDir
    Path temporary;

    /** Readers write, too: they change the state of their group, and wait until that is acknowledged. */
    @Test
    void aGroupReadsOnAndPassesCheckpoints() throws Exception {
        assumeThat(Server.isHeadrace())
                .as("a server whose storage can be taken away")
                .isTrue();
        Path storage = Files.createDirectory(temporary.resolve("storage"));
        Path away = temporary.resolve("away");
        try (HeadraceProcess server = Server.startHeadrace(
                        "held-writers",
                        "--tier2",
                        storage.toUri().toString(),
                        "--tier2-lag-mib",
                        LAG_MIB,
                        // On the disk of the journal data would stay where it is for long, and not wait.
                        "--tier2-delay",
                        "100ms");
                Client client = new Client(server)) {
            // From here on everything stays in the log, where it can be read.
            Files.move(storage, away);
            Future<?> writing;
            try {
                client.stream("read", 1);
                client.stream("written", 1);
                ReaderGroup group = client.group("g", "read");
                // With connections of its own, as another program has them: those of a writer are not read from.
                Client other = client.twin();
                other.write("read", "1", "2");
                EventStreamWriter<String> writer = other.writer("written");
                writing = client.inBackground(() -> write(writer));
                while (!server.health().contains("\"writersWait\" : true")) {
                    TimeUnit.MILLISECONDS.sleep(20);
                }
                EventStreamReader<String> reader = client.reader("r", "g");
                assertThat(Client.next(reader, 2)).containsExactly("1", "2");
                client.checkpoint(group, reader, "c");
                assertThat(writing.isDone()).isFalse();
            } finally {
                Files.move(away, storage);
            }
            writing.get(120, TimeUnit.SECONDS);
        }
    }

    private static void write(EventStreamWriter<String> writer) {
        for (int i = 0; i < MORE_EVENTS_THAN_MAY_WAIT; i++) {
            writer.writeEvent("k", Client.sized("", EVENT_BYTES)).join();
        }
    }
}
