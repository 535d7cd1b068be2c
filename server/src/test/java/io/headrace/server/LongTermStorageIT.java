/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.testkit.runner.TestTier;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests tiering to files across server kills and storage outages. */
@Tag("long")
final class LongTermStorageIT {
    private static final int WRITERS = 3;
    private static final String LAG_MIB = "64";
    private static final int KILLS = TestTier.size(2, 4);
    private static final int MORE_EVENTS = 40;

    /** Small enough for chunks to roll over and be merged several times per second. */
    private static final long ROLLOVER_BYTES = 1 << 20;

    private static final int EVENT_BYTES = 64 << 10;
    private static final int PAUSE_MILLIS = 5;
    private static final int KEPT_EVENTS = 100;
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @TempDir
    static Path temporary;

    private static ServerProcess server;
    private static volatile ReadyLine addresses;
    private static int segments;

    private final List<ReconnectingWriter> writers = new ArrayList<>();

    @BeforeAll
    static void start() throws Exception {
        server = ServerProcess.standalone(
                temporary, temporary.resolve("data"), "--tier2-delay", "20ms", "--tier2-lag-mib", LAG_MIB);
        addresses = server.awaitReady();
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    @BeforeEach
    void startWriters() {
        for (int i = 0; i < WRITERS; i++) {
            writers.add(writer());
        }
    }

    private static ReconnectingWriter writer() {
        return new ReconnectingWriter(() -> addresses.store(), segments++, ROLLOVER_BYTES, EVENT_BYTES, PAUSE_MILLIS);
    }

    @AfterEach
    void stopWriters() throws Exception {
        for (ReconnectingWriter writer : writers) {
            writer.stop();
            writer.join();
        }
    }

    /** Kills the server during flushes, chunk rollovers, merges and deletions, and segment deletions. */
    @Test
    @Tag("scaled")
    void losesNoDataWhenKilledDuringTiering() throws Exception {
        Random random = new Random();
        List<ReconnectingWriter> deleted = new ArrayList<>();
        ChunkFileTracker chunks = new ChunkFileTracker(temporary.resolve("data/tier2"));
        for (int i = 0; i < KILLS; i++) {
            chunks.reset();
            ReconnectingWriter shortLived = writer();
            awaitProgress();
            awaitProgress(shortLived);
            shortLived.stop();
            shortLived.join();
            try (StoreClient client = new StoreClient(addresses.store())) {
                eventually(server, () -> chunks.poll().hasNewChunks() && chunks.hasMergedChunk(2 * ROLLOVER_BYTES));
                for (ReconnectingWriter writer : writers) {
                    writer.truncate(client, KEPT_EVENTS);
                }
                shortLived.delete(client);
                deleted.add(shortLived);
            }
            eventually(server, () -> chunks.poll().hasDeletedChunks());
            TimeUnit.MILLISECONDS.sleep(random.nextInt(100));
            server.kill();
            start();
        }
        awaitProgress();
        stopWriters();
        eventually(server, () -> report().getLong("waitingBytes") == 0);
        assertStored();
        try (StoreClient reader = new StoreClient(addresses.store())) {
            for (ReconnectingWriter shortLived : deleted) {
                shortLived.assertDeleted(reader);
            }
        }
        // The killed servers must not leave orphaned chunks.
        eventually(server, () -> chunks.poll().count() == report().getInteger("chunks"));
    }

    @Test
    void rejectsWrongStorageDirectory() throws Exception {
        awaitProgress();
        eventually(server, () -> report().getInteger("chunks") > 0);
        server.kill();
        Path other = Files.createDirectory(temporary.resolve("other"));
        try (ServerProcess wrong = ServerProcess.standalone(
                temporary, temporary.resolve("data"), "--tier2", other.toUri().toString())) {
            assertThat(wrong.awaitExit()).as(wrong.toString()).isEqualTo(1);
            assertThat(wrong.errorLines())
                    .last()
                    .asString()
                    .startsWith("headrace: ")
                    .contains("--tier2", "does not hold this server's data", "mount the right directory");
        }
        start();
        awaitProgress();
    }

    @Test
    void pausesWritersDuringOutageAndDrainsBacklogAfterwards() throws Exception {
        awaitProgress();
        eventually(server, () -> report().getInteger("chunks") > 0);
        Path directory = temporary.resolve("data/tier2");
        Path moved = temporary.resolve("away");
        Files.move(directory, moved);
        eventually(server, () -> report().getBoolean("writersWait"));
        assertThat(report().getString("state")).isEqualTo("failing");
        assertThat(report().getString("problem")).isNotEmpty();
        Files.move(moved, directory);
        eventually(server, () -> !report().getBoolean("writersWait"));
        awaitProgress();
        stopWriters();
        eventually(server, () -> report().getLong("waitingBytes") == 0);
        assertStored();
    }

    private void assertStored() throws IOException {
        try (StoreClient reader = new StoreClient(addresses.store())) {
            for (ReconnectingWriter writer : writers) {
                writer.assertStored(reader);
            }
        }
    }

    private void awaitProgress() throws Exception {
        for (ReconnectingWriter writer : writers) {
            awaitProgress(writer);
        }
    }

    private static void awaitProgress(ReconnectingWriter writer) throws Exception {
        long before = writer.acknowledged();
        eventually(server, () -> writer.acknowledged() > before + MORE_EVENTS);
    }

    private static JsonObject report() throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + addresses.http() + "/health"))
                .timeout(HANG_LIMIT)
                .build();
        HttpResponse<String> health = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
        return new JsonObject(health.body()).getJsonObject("longTermStorage");
    }
}
