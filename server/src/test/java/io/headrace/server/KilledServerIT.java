/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.testkit.tier.TestTier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeatedly kills a server under load. The journal is small, so its files are reused and old data moves to long-term
 * storage. The soak tier runs 200 kills; the report is written to {@code target/kills.md}.
 */
@Timeout(value = 60, unit = TimeUnit.MINUTES)
@Tag("long")
@Tag("scaled")
final class KilledServerIT {
    private static final int KILLS =
            Integer.getInteger("headrace.kills", TestTier.current() == TestTier.SOAK ? 200 : 4);
    private static final int WRITERS = 4;
    private static final int MORE_EVENTS = 100;
    private static final int KEPT_EVENTS = 500;
    private static final int MAX_MILLIS = 1_000;

    @TempDir
    Path temporary;

    private final List<ReconnectingWriter> writers = new ArrayList<>();
    private ServerProcess server;
    private volatile ReadyLine addresses;

    @BeforeEach
    void start() throws Exception {
        server = ServerProcess.standalone(temporary, temporary.resolve("data"), "--journal-mib", "64");
        addresses = server.awaitReady();
    }

    @AfterEach
    void tearDown() {
        writers.forEach(ReconnectingWriter::stop);
        server.close();
    }

    /** On each reconnect, the writers check the stored data against their acknowledgements. */
    @Test
    void keepsAcknowledgedEventsAcrossRepeatedKills() throws Exception {
        for (int i = 0; i < WRITERS; i++) {
            writers.add(new ReconnectingWriter(() -> addresses.store(), i));
        }
        awaitProgress();
        Random random = new Random();
        long[] millis = new long[KILLS];
        for (int kill = 0; kill < KILLS; kill++) {
            try (StoreClient client = new StoreClient(addresses.store())) {
                for (ReconnectingWriter writer : writers.subList(1, WRITERS)) {
                    writer.truncate(client, KEPT_EVENTS);
                }
            }
            TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_MILLIS));
            server.kill();
            long killed = System.nanoTime();
            start();
            awaitProgress();
            millis[kill] = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - killed);
        }
        for (ReconnectingWriter writer : writers) {
            writer.stop();
            writer.join();
        }
        try (StoreClient reader = new StoreClient(addresses.store())) {
            for (ReconnectingWriter writer : writers) {
                writer.assertStored(reader);
            }
        }
        report(millis);
    }

    private void awaitProgress() throws Exception {
        for (ReconnectingWriter writer : writers) {
            long before = writer.acknowledged();
            while (writer.acknowledged() < before + MORE_EVENTS) {
                assertThat(server.isAlive()).as(server.toString()).isTrue();
                TimeUnit.MILLISECONDS.sleep(5);
            }
        }
    }

    private void report(long[] millis) throws Exception {
        Arrays.sort(millis);
        long events = 0;
        for (ReconnectingWriter writer : writers) {
            events += writer.acknowledged();
        }
        Files.writeString(Path.of("target/kills.md"), """
                # Crash recovery under load

                %d kills; %,d events of 64 KiB were acknowledged, and none were lost.
                Time from a kill until each of %d writers had %d more events acknowledged: %d ms (median), %d ms (maximum).
                """.formatted(
                        KILLS, events, WRITERS, MORE_EVENTS, millis[KILLS / 2], millis[KILLS - 1]));
    }
}
