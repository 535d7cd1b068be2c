/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.pravega.client.stream.EventStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests the Pravega client against a chunk that is corrupt in the middle of an event. */
@DisplayName("Corrupt data")
class DamagedDataTest {
    /** These become 1.2 MB of text, which no compression can store in less than this size. */
    private static final int RANDOM_BYTES = 900_000;

    @Test
    void failsAtDamagedRangeAndResumesAfterSkip() throws Exception {
        assumeThat(Server.isHeadrace())
                .as("requires access to the server's chunk files")
                .isTrue();
        // Without references and inline data, the data is in the chunk file, at a known position.
        try (HeadraceProcess server = Server.startHeadrace(
                        "damaged-data", "--tier2-delay", "100ms", "--write-once-kib", "0", "--tier2-inline-mib", "0");
                Client client = new Client(server)) {
            client.createStream("s", 1);
            // Write more than 1 MiB so that the server records an event boundary.
            client.write("s", "before", randomText());
            client.write("s", "after");
            Path chunk = awaitChunk(server);
            // Once this write is acknowledged, the preceding flush record is also durable.
            client.write("s", "last");
            server.kill();
            byte[] content = Files.readAllBytes(chunk);
            // This is in the second block, whether or not the blocks are compressed.
            content[300_000] ^= 1;
            Files.delete(chunk);
            Files.write(chunk, content);
            server.restart();
            client.createGroup("g", "s");

            EventStreamReader<String> reader = client.reader("first", "g");
            assertThat(Client.next(reader)).isEqualTo("before");
            String segment = client.scope() + "/s/0.#epoch.0";
            assertThatThrownBy(() -> Client.next(reader))
                    .hasStackTraceContaining("segment " + segment + ", offsets 262144 to 524288");

            runCommand(server, "damage", "skip", segment);
            assertThatThrownBy(() -> Client.next(reader)).hasStackTraceContaining("reader-group skip-damage");
            reader.close();
            runCommand(server, "reader-group", "skip-damage", client.scope() + "/g");

            assertThat(Client.next(client.reader("second", "g"))).isEqualTo("after");
        }
    }

    private static String randomText() {
        byte[] bytes = new byte[RANDOM_BYTES];
        new Random(1).nextBytes(bytes);
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static void runCommand(HeadraceProcess server, String... args) throws Exception {
        Process command = server.command(args).redirectErrorStream(true).start();
        String output = new String(command.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(command.waitFor()).as(output).isZero();
    }

    private static Path awaitChunk(HeadraceProcess server) throws Exception {
        while (true) {
            try (Stream<Path> files = Files.walk(server.data().resolve("tier2"))) {
                Optional<Path> chunk = files.filter(file -> file.toFile().length() > RANDOM_BYTES)
                        .findAny();
                String health = server.health();
                if (chunk.isPresent() && health.contains("\"logBytes\" : 0,") && !health.contains("\"chunks\" : 0,")) {
                    return chunk.get();
                }
            }
            TimeUnit.MILLISECONDS.sleep(50);
        }
    }
}
