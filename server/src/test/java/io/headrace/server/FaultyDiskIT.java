/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.health.HealthReporter;
import io.headrace.testkit.disk.SmallDisk;
import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the server on real file systems whose disks hang or fail. */
@Tag("long")
final class FaultyDiskIT {
    private static final int MEBIBYTES = 2_048;
    private static final int POOL_MEBIBYTES = 256;
    private static final int MORE_EVENTS = 40;

    @TempDir
    Path temporary;

    private final HttpClient http = HttpClient.newHttpClient();

    /** Uses a file system that does not support preallocation. */
    @Test
    void reportsStalledDiskAndKeepsServingReads() throws Exception {
        try (SmallDisk disk = SmallDisk.mountExt2(temporary.resolve("disk"), MEBIBYTES)) {
            Path data = disk.path().resolve("data");
            try (ServerProcess server = ServerProcess.standalone(temporary, data)) {
                ReadyLine addresses = server.awaitReady();
                try (ReconnectingWriter writer = new ReconnectingWriter(addresses::store, 0)) {
                    awaitProgress(writer);
                    disk.freeze();
                    try {
                        JsonObject health = health(addresses);
                        while (health.getString("status").equals("ready")) {
                            TimeUnit.MILLISECONDS.sleep(100);
                            health = health(addresses);
                        }
                        assertThat(health.getJsonObject("disk").getLong("unansweredSeconds"))
                                .isGreaterThanOrEqualTo(HealthReporter.DISK_STALL_SECONDS);
                        try (StoreClient reader = new StoreClient(addresses.store())) {
                            writer.assertStored(reader);
                        }
                    } finally {
                        disk.thaw();
                    }
                    awaitProgress(writer);
                    assertThat(health(addresses).getString("status")).isEqualTo("ready");
                    writer.stop();
                    writer.join();
                    server.kill();
                    try (ServerProcess next = ServerProcess.standalone(temporary, data);
                            StoreClient reader =
                                    new StoreClient(next.awaitReady().store())) {
                        writer.assertStored(reader);
                    }
                }
            }
        }
    }

    /** Writes succeed in the page cache, but unsynced data is lost when the disk is remounted. */
    @Test
    void haltsOnSyncFailureWithoutLosingAcknowledgedData() throws Exception {
        try (SmallDisk pool = SmallDisk.mount(temporary.resolve("pool"), POOL_MEBIBYTES);
                SmallDisk disk = SmallDisk.mountThin(temporary.resolve("disk"), pool, MEBIBYTES)) {
            Path data = disk.path().resolve("data");
            try (ServerProcess server = ServerProcess.standalone(temporary, data);
                    ReconnectingWriter writer = new ReconnectingWriter(server.awaitReady()::store, 0)) {
                awaitProgress(writer);
                pool.fill(pool.path().resolve("filler"));
                assertThat(server.awaitExit()).as(server.toString()).isEqualTo(FatalErrorHandler.EXIT_CODE);
                // Occasionally the file system's journal hits the failure first, which makes the file system read-only.
                assertThat(server.errorLines())
                        .anyMatch(line -> line.matches(".*(SyncFailedException|Read-only).*halting the process.*"));
                writer.stop();
                writer.join();

                pool.resize(2 * POOL_MEBIBYTES);
                disk.remount();
                try (ServerProcess next = ServerProcess.standalone(temporary, data);
                        StoreClient reader = new StoreClient(next.awaitReady().store())) {
                    writer.assertStored(reader);
                }
            }
        }
    }

    private static void awaitProgress(ReconnectingWriter writer) throws InterruptedException {
        long before = writer.acknowledged();
        while (writer.acknowledged() < before + MORE_EVENTS) {
            TimeUnit.MILLISECONDS.sleep(5);
        }
    }

    private JsonObject health(ReadyLine addresses) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + addresses.http() + "/health"))
                .build();
        HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
        JsonObject health = new JsonObject(response.body());
        assertThat(response.statusCode()).isEqualTo(health.getString("status").equals("ready") ? 200 : 503);
        return health;
    }
}
