/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.ports.Addresses;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that when the disk fills up under load, writers are paused, reads continue, and no acknowledged data is
 * lost.
 */
@Timeout(600)
final class FullDiskIT {
    private static final int SMALL = 300;
    private static final int LARGER = 1200;
    private static final int LARGEST = 4 * LARGER;
    private static final int WRITERS = 4;

    /** Enough events to prove progress: roughly a writer's in-flight window. */
    private static final int MORE_EVENTS = 40;

    /** Just enough free space for the server to start. */
    private static final int LITTLE = 20 << 20;

    @TempDir
    Path temporary;

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<PersistentWriter> writers = new ArrayList<>();
    private SmallDisk disk;
    private ServerProcess server;
    private volatile Addresses addresses;

    @BeforeEach
    void start() throws Exception {
        disk = SmallDisk.mount(temporary.resolve("disk"), SMALL);
        startServer();
    }

    private void startWriters() {
        for (int i = 0; i < WRITERS; i++) {
            writers.add(new PersistentWriter(() -> addresses.store(), i));
        }
    }

    /** Creates a rate-limited writer that cannot fill the disk before the test stops it. */
    private PersistentWriter paced(int number) {
        return new PersistentWriter(() -> addresses.store(), number, 0, 64 << 10, 5);
    }

    @AfterEach
    void end() throws Exception {
        writers.forEach(PersistentWriter::stop);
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
    void writersWaitWhileReadersAreServedAndGoOnWhenThereIsSpace() throws Exception {
        startWriters();
        eventually(server, () -> writersWait());
        try (StoreClient reader = new StoreClient(addresses.store())) {
            writers.get(0).assertStored(reader);
        }
        disk.resize(LARGER);
        eventually(server, () -> !writersWait());
        awaitMore();
        assertThat(server.isAlive()).as(server.toString()).isTrue();
        assertNothingLost();
    }

    @Test
    void dataStaysInTheJournalUntilThatHasATenthOfTheDisk() throws Exception {
        long tenth = Files.getFileStore(disk.path()).getTotalSpace() / 10;
        assertThat(storage().getLong("staysInLogBytes")).isEqualTo(tenth);
        server.kill();
        disk.resize(LARGEST);
        startServer();
        // Write more than the flush threshold for remote storage, but far less than the new journal limit.
        try (PersistentWriter deleted = paced(0);
                StoreClient client = new StoreClient(addresses.store())) {
            eventually(server, () -> storage().getLong("logBytes") > tenth);
            deleted.stop();
            deleted.join();
            assertThat(storage().getInteger("chunks")).isZero();
            assertThat(storage().getLong("waitingBytes")).isZero();
            deleted.delete(client);
        }
        eventually(server, () -> storage().getLong("logBytes") == 0);
        assertThat(storage().getInteger("chunks")).isZero();

        server.kill();
        startServer("--journal-mib", "64");
        writers.add(new PersistentWriter(() -> addresses.store(), 1));
        eventually(server, () -> storage().getInteger("chunks") > 0);
        assertNothingLost();
    }

    /** The journal never reaches its size limit in this test, and the live data is in its oldest file. */
    @Test
    void whatIsDeletedInTheJournalBecomesFree() throws Exception {
        server.kill();
        startServer("--journal-mib", "256");
        writers.add(paced(0));
        awaitMore();
        writers.get(0).stop();
        try (PersistentWriter deleted = new PersistentWriter(() -> addresses.store(), 1);
                StoreClient client = new StoreClient(addresses.store())) {
            eventually(server, () -> writersWait());
            deleted.stop();
            deleted.delete(client);
            eventually(server, () -> !writersWait());
        }
        assertNothingLost();
    }

    /** Another process suddenly consumes all free space, so writes fail. */
    @Test
    void aDiskThatIsFullToTheLastByteLosesNothing() throws Exception {
        startWriters();
        disk.resize(LARGER);
        awaitMore();
        Path filler = disk.path().resolve("filler");
        disk.fill(filler);
        eventually(server, () -> !server.isAlive() || writersWait());
        Files.delete(filler);
        // Prevent the other writers from filling the disk again while one reconnects.
        disk.resize(LARGEST);
        for (PersistentWriter writer : writers) {
            long before = writer.acknowledged();
            eventually(server, () -> {
                if (!server.isAlive()) {
                    // After a failed write the server halts, because its storage cannot be trusted until recovery.
                    assertThat(server.awaitEnd()).isEqualTo(FatalErrors.EXIT_CODE);
                    startServer();
                }
                return writer.acknowledged() > before + MORE_EVENTS;
            });
        }
        assertNothingLost();
    }

    @Test
    void aStartOnANearlyFullDiskServesReadersOrSaysWhatItNeeds() throws Exception {
        // Run the writers sequentially, or the fast ones may fill the disk before the slowest writes anything.
        for (int i = 0; i < WRITERS; i++) {
            PersistentWriter writer = paced(i);
            writers.add(writer);
            eventually(server, () -> writer.acknowledged() > MORE_EVENTS);
            writer.stop();
            writer.join();
        }
        server.kill();
        Path filler = disk.path().resolve("filler");
        disk.fill(filler, LITTLE);
        startServer();
        assertThat(writersWait()).isTrue();
        PersistentWriter deleted = writers.remove(0);
        try (StoreClient client = new StoreClient(addresses.store())) {
            deleted.assertStored(client);
            deleted.delete(client);
        }
        server.kill();

        disk.fill(disk.path().resolve("more"));
        server = ServerProcess.standalone(temporary, disk.path().resolve("data"));
        assertThat(server.awaitEnd()).isEqualTo(1);
        assertThat(server.errorLines()).singleElement().asString().contains("is full", "MiB needed");
        Files.delete(filler);
        startServer();
        try (StoreClient client = new StoreClient(addresses.store())) {
            deleted.assertDeleted(client);
        }
        assertNothingLost();
    }

    private void awaitMore() throws Exception {
        for (PersistentWriter writer : writers) {
            long before = writer.acknowledged();
            eventually(server, () -> writer.acknowledged() > before + MORE_EVENTS);
        }
    }

    private void assertNothingLost() throws Exception {
        server.kill();
        startServer();
        writers.forEach(PersistentWriter::stop);
        try (StoreClient reader = new StoreClient(addresses.store())) {
            for (PersistentWriter writer : writers) {
                writer.assertStored(reader);
            }
        }
    }

    private HttpResponse<String> health() throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + addresses.http() + "/health"))
                .timeout(Duration.ofSeconds(30))
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString());
    }

    private JsonObject storage() throws Exception {
        return new JsonObject(health().body()).getJsonObject("longTermStorage");
    }

    private boolean writersWait() throws Exception {
        try {
            HttpResponse<String> health = health();
            boolean wait = new JsonObject(health.body()).getJsonObject("disk").getBoolean("writersWait");
            assertThat(wait && health.statusCode() != 503).isFalse();
            return wait;
        } catch (IOException e) {
            assertThat(server.awaitEnd()).as(server.toString()).isEqualTo(FatalErrors.EXIT_CODE);
            return false;
        }
    }
}
