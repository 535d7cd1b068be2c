/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.disk.SmallDisk;
import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that when the disk fills up under load, writers are paused, reads continue, and no acknowledged data is
 * lost.
 */
@Tag("long")
final class FullDiskIT {
    private static final int SMALL_MIB = 300;
    private static final int MEDIUM_MIB = 1200;
    private static final int LARGE_MIB = 4 * MEDIUM_MIB;
    private static final int WRITERS = 4;
    private static final int EVENT_BYTES = 64 << 10;

    /** Enough events to prove progress: roughly a writer's in-flight window. */
    private static final int MORE_EVENTS = 40;

    /** Just enough free space for the server to start. */
    private static final int MIN_FREE_BYTES = 20 << 20;

    @TempDir
    Path temporary;

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<ReconnectingWriter> writers = new ArrayList<>();
    private SmallDisk disk;
    private ServerProcess server;
    private volatile ReadyLine addresses;

    @BeforeEach
    void start() throws Exception {
        disk = SmallDisk.mount(temporary.resolve("disk"), SMALL_MIB);
        startServer();
    }

    private void startWriters() {
        for (int i = 0; i < WRITERS; i++) {
            writers.add(new ReconnectingWriter(() -> addresses.store(), i));
        }
    }

    /** Creates a rate-limited writer that cannot fill the disk before the test stops it. */
    private ReconnectingWriter throttledWriter(int number) {
        return new ReconnectingWriter(() -> addresses.store(), number, 0, EVENT_BYTES, 5);
    }

    @AfterEach
    void tearDown() throws Exception {
        writers.forEach(ReconnectingWriter::stop);
        if (server != null) {
            server.close();
        }
        if (disk != null) {
            disk.close();
        }
    }

    private void startServer(String... options) throws Exception {
        server = ServerProcess.standalone(temporary, disk.path().resolve("data"), options);
        addresses = server.awaitReady();
    }

    @Test
    void pausesWritersButServesReadsUntilSpaceIsFreed() throws Exception {
        startWriters();
        eventually(server, () -> areWritersPaused());
        try (StoreClient reader = new StoreClient(addresses.store())) {
            writers.get(0).assertStored(reader);
        }
        disk.resize(MEDIUM_MIB);
        eventually(server, () -> !areWritersPaused());
        awaitProgress();
        assertThat(server.isAlive()).as(server.toString()).isTrue();
        assertNothingLost();
    }

    @Test
    void limitsJournalToOneTenthOfDisk() throws Exception {
        long tenth = Files.getFileStore(disk.path()).getTotalSpace() / 10;
        // The limit is fixed at startup. With ample space, nothing else makes the journal release files.
        disk.resize(LARGE_MIB);
        ReconnectingWriter writer = throttledWriter(0);
        writers.add(writer);
        eventually(server, () -> writer.acknowledged() * EVENT_BYTES > 2 * tenth);
        writer.stop();
        writer.join();
        eventually(server, () -> StandaloneFiles.bytes(files().journal()) <= tenth);
        eventually(server, () -> storage().getLong("retainedBytes") > 0);
        assertNothingLost();
    }

    /** The remaining segment has data in every retained file, so the deletion alone frees none of them. */
    @Test
    void resumesByCleaningAfterInterleavedSegmentsAreDeleted() throws Exception {
        writers.add(throttledWriter(0));
        try (ReconnectingWriter first = throttledWriter(1);
                ReconnectingWriter second = throttledWriter(2);
                StoreClient client = new StoreClient(addresses.store())) {
            eventually(server, () -> areWritersPaused());
            for (ReconnectingWriter deleted : List.of(first, second)) {
                deleted.stop();
                deleted.delete(client);
            }
            eventually(server, () -> !areWritersPaused());
        }
        eventually(server, () -> StandaloneFiles.bytes(files().dataFiles()) > 0);
        awaitProgress();
        assertNothingLost();
    }

    /** The journal never reaches its size limit in this test, and the live data is in its oldest file. */
    @Test
    void reclaimsJournalSpaceAfterDeletion() throws Exception {
        server.kill();
        startServer("--journal-mib", "256");
        writers.add(throttledWriter(0));
        awaitProgress();
        writers.get(0).stop();
        try (ReconnectingWriter deleted = new ReconnectingWriter(() -> addresses.store(), 1);
                StoreClient client = new StoreClient(addresses.store())) {
            eventually(server, () -> areWritersPaused());
            deleted.stop();
            deleted.delete(client);
            eventually(server, () -> !areWritersPaused());
        }
        assertNothingLost();
    }

    /** Another process suddenly consumes all free space, so writes fail. */
    @Test
    void losesNoDataOnCompletelyFullDisk() throws Exception {
        startWriters();
        disk.resize(MEDIUM_MIB);
        awaitProgress();
        Path filler = disk.path().resolve("filler");
        disk.fill(filler);
        eventually(server, () -> !server.isAlive() || areWritersPaused());
        Files.delete(filler);
        // Prevent the other writers from filling the disk again while one reconnects.
        disk.resize(LARGE_MIB);
        for (ReconnectingWriter writer : writers) {
            long before = writer.acknowledged();
            eventually(server, () -> {
                if (!server.isAlive()) {
                    // After a failed write the server halts, because its storage cannot be trusted until recovery.
                    assertThat(server.awaitExit()).isEqualTo(FatalErrorHandler.EXIT_CODE);
                    startServer();
                }
                return writer.acknowledged() > before + MORE_EVENTS;
            });
        }
        assertNothingLost();
    }

    @Test
    void rejectsCompactionBeforeItWritesToFullDisk() throws Exception {
        // The remainder keeps the server's periodic writes from failing.
        disk.fill(disk.path().resolve("filler"), MIN_FREE_BYTES);
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://" + addresses.http() + "/v1/integrity/compaction"))
                .version(HttpClient.Version.HTTP_1_1)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(
                        new JsonObject().put("run", "full").encode()))
                .build();
        JsonObject status;
        do {
            status = new JsonObject(
                    http.send(request, HttpResponse.BodyHandlers.ofString()).body());
        } while (!status.getBoolean("done"));
        assertThat(status.getString("error")).startsWith("the disk is full");
    }

    @Test
    void startsOnNearlyFullDiskOrReportsRequiredSpace() throws Exception {
        // Run the writers sequentially, or the fast ones may fill the disk before the slowest writes anything.
        for (int i = 0; i < WRITERS; i++) {
            ReconnectingWriter writer = throttledWriter(i);
            writers.add(writer);
            eventually(server, () -> writer.acknowledged() > MORE_EVENTS);
            writer.stop();
            writer.join();
        }
        server.kill();
        Path filler = disk.path().resolve("filler");
        disk.fill(filler, MIN_FREE_BYTES);
        startServer();
        assertThat(areWritersPaused()).isTrue();
        ReconnectingWriter deleted = writers.remove(0);
        try (StoreClient client = new StoreClient(addresses.store())) {
            deleted.assertStored(client);
            deleted.delete(client);
        }
        server.kill();

        disk.fill(disk.path().resolve("more"));
        server = ServerProcess.standalone(temporary, disk.path().resolve("data"));
        assertThat(server.awaitExit()).isEqualTo(1);
        assertThat(server.errorLines()).singleElement().asString().contains("is full", "MiB needed");
        Files.delete(filler);
        startServer();
        try (StoreClient client = new StoreClient(addresses.store())) {
            deleted.assertDeleted(client);
        }
        assertNothingLost();
    }

    private void awaitProgress() throws Exception {
        for (ReconnectingWriter writer : writers) {
            long before = writer.acknowledged();
            eventually(server, () -> writer.acknowledged() > before + MORE_EVENTS);
        }
    }

    private void assertNothingLost() throws Exception {
        server.kill();
        startServer();
        writers.forEach(ReconnectingWriter::stop);
        try (StoreClient reader = new StoreClient(addresses.store())) {
            for (ReconnectingWriter writer : writers) {
                writer.assertStored(reader);
            }
        }
    }

    private HttpResponse<String> health() throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + addresses.http() + "/health"))
                .timeout(HANG_LIMIT)
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString());
    }

    private StandaloneFiles files() {
        return new StandaloneFiles(disk.path().resolve("data"));
    }

    private JsonObject storage() throws Exception {
        return new JsonObject(health().body()).getJsonObject("longTermStorage");
    }

    private boolean areWritersPaused() throws Exception {
        try {
            HttpResponse<String> health = health();
            boolean paused = new JsonObject(health.body()).getJsonObject("disk").getBoolean("writersWait");
            assertThat(paused && health.statusCode() != 503).isFalse();
            return paused;
        } catch (IOException e) {
            assertThat(server.awaitExit()).as(server.toString()).isEqualTo(FatalErrorHandler.EXIT_CODE);
            return false;
        }
    }
}
